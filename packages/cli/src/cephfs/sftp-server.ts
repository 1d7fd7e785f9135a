import { Duplex, Readable, Writable } from 'node:stream'
import { ToolError } from '../tool/error.js'
import { printStderr } from '../io.js'
import { escapeLine } from '../terminal/escape.js'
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
  await serveSftp(fs, stdioOf(io), { ...op, readOnly: flags.readOnly, onError })
}

function stdioOf({ stdin, stdout }: Io): Duplex {
  const writable = new Writable({
    writev(chunks, written) {
      for (const [i, { chunk }] of chunks.entries()) {
        stdout.write(chunk as Buffer, i === chunks.length - 1 ? written : () => undefined)
      }
    }
  })
  return Duplex.from({ readable: Readable.from(stdin, { objectMode: false }), writable })
}
