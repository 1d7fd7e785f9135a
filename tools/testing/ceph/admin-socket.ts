import { createConnection } from 'node:net'

const TIMEOUT_MS = 60_000

/**
 * Sends a command to a daemon's admin socket, like `ceph --admin-daemon` but without starting Python. The request is
 * NUL-terminated JSON; the reply is a big-endian u32 length followed by text.
 */
export function askAdminSocket(path: string, command: Record<string, unknown>): Promise<string> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    const socket = createConnection({ path })
    socket.setTimeout(TIMEOUT_MS, () => socket.destroy(new Error(`${path} did not reply within ${TIMEOUT_MS} ms`)))
    socket.on('data', (chunk: Buffer) => chunks.push(chunk))
    socket.once('error', reject)
    socket.once('connect', () => socket.write(`${JSON.stringify(command)}\0`))
    socket.once('close', () => {
      const reply = Buffer.concat(chunks)
      const length = reply.length < 4 ? -1 : reply.readUInt32BE(0)
      if (length === reply.length - 4) resolve(reply.toString('utf8', 4))
      else reject(new Error(`${path} sent a truncated reply of ${reply.length} bytes`))
    })
  })
}
