import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { serveNbd } from '@cephwire/rbd/nbd'

const [spec = 'vms/disk@monday', file = 'disk.qcow2'] = process.argv.slice(2)
const rados = await connect()
const image = await new Rbd(rados).open(spec, { watch: true })
const server = await serveNbd(image, { path: `${file}.sock`, onError: console.error })

const qemu = spawn('qemu-img', ['convert', '-f', 'raw', '-O', 'qcow2', server.uri, file], { stdio: 'inherit' })
await once(qemu, 'close')
process.exitCode = qemu.exitCode ?? 1

await server.close()
await image.close()
await rados.close()
