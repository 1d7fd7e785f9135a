import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import type { Image } from '@cephwire/rbd'

const [pool = 'kubernetes', file = 'used.json'] = process.argv.slice(2)
const before = JSON.parse(existsSync(file) ? readFileSync(file, 'utf8') : '{}') as Record<string, number>
const now: Record<string, number> = {}
const rados = await connect()
const rbd = new Rbd(rados)

async function measure(image: Image): Promise<void> {
  const { name, id } = image
  let used = 0
  for await (const { length, exists } of image.diff({ wholeObject: true })) if (exists) used += length
  now[id] = used
  const growth = used - (before[id] ?? used)
  if (growth <= 0) return
  const meta = await image.listMetadata({ encoding: 'utf8' })
  const claim = ['namespace', 'name'].flatMap(key => meta.get(`csi.storage.k8s.io/pvc/${key}`) ?? [])
  console.log(`${claim.join('/') || name}: +${growth / 2 ** 20} MiB`)
}

for await (const { name } of rbd.list(pool)) {
  try {
    await measure(await rbd.open({ pool, name }))
  } catch (error) {
    console.error(`${name}: ${String(error)}`)
    process.exitCode = 1
  }
}
writeFileSync(file, JSON.stringify(now))
await rados.close()
