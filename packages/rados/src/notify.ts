import { notifyResult } from '@cephwire/messages/osd-ops'
import { abortable, onAbort, setTimer, systemClock, toBuffer } from '@cephwire/internal'
import { RadosTimeoutError, withMayHaveExecuted } from './errors.js'
import { MOVED } from './op.js'
import { opKinds } from './pool-options.js'
import * as steps from './steps.js'
import { PAUSE, WatchOpcode } from './watch.js'
import type { BytesLike } from '@cephwire/codec'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions } from './pool-options.js'
import type { Watcher } from './steps.js'
import type { ObjectLine } from './watch.js'

/** Options of `Pool#notify()`. */
export interface NotifyOptions extends OpOptions {
  /** Milliseconds that the OSD waits for the watchers' replies, rounded up to seconds. Default: 10 000, as in librados. */
  readonly replyTimeout?: number | undefined
}

export const notifyKinds = { replyTimeout: 'number', ...opKinds } as const satisfies OptionKinds<NotifyOptions>

/** The reply of one watcher. */
export interface NotifyReply extends Watcher {
  readonly payload: Buffer
}

/** Result of `Pool#notify()`. */
export interface NotifyResult {
  readonly replies: readonly NotifyReply[]
  /** Watchers that have not replied within `replyTimeout`. */
  readonly timedOut: readonly Watcher[]
}

const REPLY_TIMEOUT = 10_000

/** Tells everybody who watches an object, and waits for their replies. @throws RadosError; the signal's reason */
export async function notify(
  line: ObjectLine,
  payload: BytesLike,
  { replyTimeout = REPLY_TIMEOUT, signal, timeout = 0 }: NotifyOptions
): Promise<NotifyResult> {
  const { place } = line
  const since = systemClock.now()
  const deadline = since + timeout
  const seconds = Math.max(1, Math.ceil(replyTimeout / 1000))
  for (let wasSent = false; ; wasSent = true) {
    const link = new AbortController()
    const unregister = line.hold({ release: () => Promise.resolve(), abort: error => link.abort(error(place, true)) })
    const cancels = [(): void => link.abort(MOVED), unregister]
    let result: Uint8Array | undefined
    let completed = (data: Uint8Array): void => void (result = data)
    const { cookie, stop } = line.listen(({ opcode }, data) => {
      if (opcode === WatchOpcode.NotifyComplete) completed(data)
    })
    try {
      await line.run([steps.notify(cookie, payload, seconds)], { signal, timeout }, { link, since })
      // Both may have come in the meantime: the replies, and the end of the link.
      if (result === undefined) link.signal.throwIfAborted()
      result ??= await abortable<Uint8Array>(signal, (resolve, reject) => {
        completed = resolve
        cancels.push(onAbort(link.signal, () => reject(link.signal.reason as Error)))
        if (timeout > 0) {
          const late = new RadosTimeoutError(place, timeout, timeoutCauseOf(seconds), true)
          cancels.push(setTimer(systemClock, deadline - systemClock.now(), () => reject(late)))
        }
        return () => undefined
      })
      return resultOf(result)
    } catch (error) {
      // Watchers may see it twice, as with librados.
      if (error !== MOVED) throw wasSent ? withMayHaveExecuted(error) : error
      await systemClock.sleep(PAUSE, signal === undefined ? {} : { signal })
    } finally {
      stop()
      for (const cancel of cancels.reverse()) cancel()
    }
  }
}

const timeoutCauseOf = (seconds: number): ConstructorParameters<typeof RadosTimeoutError>[2] => ({
  reason: 'slow',
  pg: '',
  osds: [],
  hint: `somebody who watches the object has not replied; the OSD waits ${seconds} s for them`
})

function resultOf(data: Uint8Array): NotifyResult {
  const { replies, missed } = steps.decode(notifyResult, data)
  return {
    replies: replies.map(({ gid, cookie, reply }) => ({ client: gid, cookie, payload: toBuffer(reply) })),
    timedOut: missed.map(({ gid, cookie }) => ({ client: gid, cookie }))
  }
}
