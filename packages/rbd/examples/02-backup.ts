import { mkdir, readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import type { Image } from '@cephwire/rbd'

const [pool = 'vms', directory = 'backup'] = process.argv.slice(2)
const rados = await connect()
const rbd = new Rbd(rados)

async function backUp(image: Image): Promise<void> {
  const { name, id } = image
  // Another image may get the same name later, but not the same id.
  const folder = join(directory, `${name}.${id}`)
  await mkdir(folder, { recursive: true })
  const saved = (await readdir(folder)).filter(file => file.endsWith('.diff')).sort()
  const last = BigInt(saved.at(-1)?.replace('.diff', '') ?? 0)
  let from = image.snapshots.find(({ id }) => id === last)?.name
  if (last > 0n && from === undefined) {
    throw new Error(`The snapshot of its last backup is gone. Move ${folder} away to start over.`)
  }
  for (const snapshot of image.snapshots.filter(({ id }) => id > last)) {
    const file = join(folder, `${String(snapshot.id).padStart(12, '0')}.diff`)
    await image.at(snapshot.id).exportDiffTo(file, { from }) // the file appears only once it is complete
    console.log(file)
    from = snapshot.name
  }
}

for await (const { name } of rbd.list(pool)) {
  try {
    await backUp(await rbd.open({ pool, name }))
  } catch (error) {
    console.error(`${name}: ${String(error)}`)
    process.exitCode = 1
  }
}
await rados.close()
