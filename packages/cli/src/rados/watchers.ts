import { formatEntityAddr } from '@cephwire/codec'
import { tell } from '../io.js'
import { RadosFailure, tried } from './failure.js'
import { hexdump } from './hexdump.js'
import { print, printData } from './job.js'
import type { PoolJob } from './job.js'

/** `listwatchers OBJECT` */
export async function listWatchers({ pool, words: [oid = ''], io, op }: PoolJob): Promise<void> {
  const watchers = await tried(`error listing watchers ${pool.name}/${oid}`, pool.listWatchers(oid, op))
  const lines = watchers.map(
    ({ addr, client, cookie }) => `watcher=${formatEntityAddr(addr)} client.${client} cookie=${cookie}\n`
  )
  await print(io, lines.join(''))
}

/** `watch OBJECT`: prints what others notify, until ^C, and sends it back to them. */
export async function watch({ pool, words: [oid = ''], io }: PoolJob): Promise<void> {
  const watch = pool.watch(oid)
  // Closed in order, so that nobody waits for its replies any more.
  const stop = (): void => void watch.close()
  io.signal.addEventListener('abort', stop)
  try {
    await tried('error calling watch', watch.ready())
    await tell(io, `Watching ${pool.name}/${oid} until ^C`)
    const printed = (async () => {
      for await (const event of watch) {
        if (event.kind === 'gap') await tell(io, 'The watch was interrupted: notifications may have been lost')
        else {
          const { id, notifier, payload } = event
          await printData(io, `NOTIFY cookie ${watch.cookie} notify_id ${id} from ${notifier}\n${hexdump(payload)}`)
          // Who notifies may have given up.
          await event.reply(payload).catch(() => undefined)
        }
      }
    })()
    await tried('error watching', printed)
  } finally {
    io.signal.removeEventListener('abort', stop)
    await tried('error calling unwatch', watch.close())
  }
}

/** `notify OBJECT MESSAGE`: what watchers get has the length of the text in front, as with `rados`. */
export async function notify({ pool, words: [oid = '', message = ''], io, op }: PoolJob): Promise<void> {
  const text = Buffer.from(message)
  const length = Buffer.alloc(4)
  length.writeUInt32LE(text.length)
  const notified = pool.notify(oid, Buffer.concat([length, text]), op)
  const { replies, timedOut } = await tried('error calling notify', notified)
  const answered = replies.map(
    ({ client, cookie, payload }) =>
      `reply client.${client} cookie ${cookie} : ${payload.length} bytes\n${hexdump(payload)}`
  )
  const late = timedOut.map(({ client, cookie }) => `timeout client.${client} cookie ${cookie}\n`)
  await print(io, [...answered, ...late].join(''))
  if (late.length > 0) throw new RadosFailure('error calling notify: (110) Connection timed out')
}
