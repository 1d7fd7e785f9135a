import { once } from 'node:events'
import { createServer } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { connect } from '@cephwire/rados'
import type { AddressInfo } from 'node:net'

const rados = await connect()
const pool = await rados.openPool('data')

const server = createServer((request, response) => {
  const oid = decodeURIComponent(request.url!.slice(1))
  const transfer =
    request.method === 'PUT'
      ? pipeline(request, pool.createWriteStream(oid)).then(() => response.end('stored\n'))
      : pipeline(pool.createReadStream(oid), response)
  transfer.catch((error: unknown) => response.destroy(error as Error))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/page`

const stored = await fetch(url, { method: 'PUT', body: 'x'.repeat(10_000_000) })
process.stdout.write(await stored.text())
const page = await fetch(url)
console.log((await page.text()).length)

server.closeAllConnections()
server.close()
await rados.close()
