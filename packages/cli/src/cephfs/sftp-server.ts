import { Duplex } from 'node:stream'
import { printStderr } from '../io.js'
import { escapeLine } from '../escape.js'
import { ToolError } from '../tool/error.js'
import type { Io } from '../io.js'
import type { CephfsContext } from './context.js'

/** Runs `cephfs sftp-server`, which serves one SFTP client until that client closes stdin or stdout. */
export async function sftpServer({ fs, flags, io, op }: CephfsContext): Promise<void> {
  if (io.stdin.isTTY === true) {
    throw new ToolError('sftp-server is run by an SFTP client, such as: sftp -D cephwire-sftp-server')
  }
  // At ^C, sftp cancels one transfer and restic removes its lock. Both need the server for that.
  io.ignoreInterrupts?.()
  const { serveSftp } = await import('@cephwire/fs/sftp')
  let lastMessage = ''
  // Most clients print only "Failure". One cause fails all the requests in flight, and is printed once.
  const onError = ({ message }: Error): void => {
    if (message !== lastMessage) printStderr(io, escapeLine(`cephfs: ${message}`)).catch(() => undefined)
    lastMessage = message
  }
  await serveSftp(fs, stdioOf(io), { ...op, readOnly: flags.readOnly, privileged: flags.privileged, onError })
}

function stdioOf({ stdin, stdout }: Io): Duplex {
  const input = stdin[Symbol.asyncIterator]()
  return new Duplex({
    read() {
      input.next().then(
        next => this.push(next.done === true ? null : next.value),
        (error: unknown) => this.destroy(error as Error)
      )
    },
    writev(chunks, written) {
      stdout.cork?.()
      for (const [i, { chunk }] of chunks.entries()) {
        stdout.write(chunk as Buffer, i === chunks.length - 1 ? written : () => undefined)
      }
      stdout.uncork?.()
    }
  })
}
