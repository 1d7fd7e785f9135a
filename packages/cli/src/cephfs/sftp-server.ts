import { Duplex } from 'node:stream'
import { printStderr } from '../io.js'
import { escapeLine } from '../escape.js'
import { ToolError } from '../tool/error.js'
import type { Io } from '../io.js'
import type { CephfsContext } from './context.js'

/** Runs `cephfs sftp-server`, which serves one SFTP client until that client closes stdin or stdout. */
export async function sftpServer({ fs, flags, io, op, stopWaiting }: CephfsContext): Promise<void> {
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
  // A request that outlasts its client would be executed at the end of a stall, over the changes of the next client. It is left to
  // its timeout and not aborted, since a client that has only closed stdin still reads the replies.
  const stream = stdioOf(io, stopWaiting).once('close', stopWaiting)
  await serveSftp(fs, stream, { ...op, readOnly: flags.readOnly, privileged: flags.privileged, onError })
}

/** @param onEnd called when stdin ends, even if the stream still has unread requests */
function stdioOf({ stdin, stdout }: Io, onEnd: () => void): Duplex {
  const input = stdin[Symbol.asyncIterator]()
  return new Duplex({
    read() {
      input.next().then(
        next => {
          if (next.done === true) onEnd()
          this.push(next.done === true ? null : next.value)
        },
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
