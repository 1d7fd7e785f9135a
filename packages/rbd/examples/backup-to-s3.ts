import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { pipeline } from 'node:stream/promises'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'

const [pool = 'vms', bucket = 's3:backup', today = 'tuesday', yesterday] = process.argv.slice(2)
const rados = await connect()
const rbd = new Rbd(rados)

for await (const { name, id } of rbd.list(pool)) {
  const image = await rbd.open(pool, { id })
  const snapshots = image.snapshots.map(({ name }) => name)
  if (!snapshots.includes(today)) continue
  const from = snapshots.find(name => name === yesterday)
  const key = `${bucket}/${name}.${id}/${today}.${from === undefined ? 'full' : 'diff'}`
  // rclone cannot tell a stream that broke from one that is whole. So the object gets its name afterwards.
  const upload = spawn('rclone', ['rcat', `${key}.part`], { stdio: ['pipe', 'inherit', 'inherit'] })
  await Promise.all([pipeline(image.at(today).exportDiff({ from }), upload.stdin), once(upload, 'close')])
  if (upload.exitCode !== 0) throw new Error(`The upload of ${key} has failed`)
  execFileSync('rclone', ['moveto', `${key}.part`, key])
  console.log(key)
}
await rados.close()
