import { decodeFront, encodeMessage, monGetVersion, monGetVersionReply } from '@cephwire/messages'
import { MonSessionError, outOfRange, printable } from '../errors.js'
import { LatestBuffer } from '../watch/buffers.js'
import { feedFor } from '../watch/raw.js'
import { nextOf } from '../watch/watcher.js'
import type { Message, OutgoingMessage } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { BareRequest, SilenceHints, WaitOptions } from './request.js'

/** Maps whose versions a monitor tells. */
export type VersionedMap = 'monmap' | 'osdmap' | 'mdsmap' | 'fsmap'

/** Which versions of a map there are. */
export interface MapVersions {
  readonly newest: bigint
  /** The oldest that is kept. */
  readonly oldest: bigint
}

/** Asks for the versions of a map that the monitors have. */
export function versionRequest(map: VersionedMap): BareRequest<MapVersions> {
  return {
    what: `version of ${Object.hasOwn(CAPS, map) ? map : printable(map, 128)}`,
    encode: tid => encodeGetVersion(map, tid),
    replyType: monGetVersionReply.type,
    readOnly: true,
    silence: hintsOf(map),
    decode: decodeMapVersions
  }
}

export function encodeGetVersion(map: VersionedMap, tid: bigint): OutgoingMessage {
  return { tid, ...encodeMessage(monGetVersion, { handle: tid, what: map }) }
}

/** @throws CodecError */
export function decodeMapVersions(reply: Message): MapVersions {
  const { version, oldestVersion } = decodeFront(monGetVersionReply, reply)
  return { newest: version, oldest: oldestVersion }
}

/**
 * Which request an answer is for: its handle, since old monitors leave the header's tid 0. One that does not decode is
 * still the answer to its tid, and rejects that request.
 *
 * @throws MonSessionError for an answer with the tid of one request and the handle of another; CodecError without a tid
 */
export function versionHandleOf(message: Message): bigint {
  const { tid } = message
  const handle = handleOf(message)
  if (tid === 0n || tid === handle) return handle
  throw new MonSessionError(`The answer to MMonGetVersion ${tid} has the handle ${handle}`)
}

function handleOf(message: Message): bigint {
  try {
    return decodeFront(monGetVersionReply, message).handle
  } catch (error) {
    if (message.tid === 0n) throw error
    return message.tid
  }
}

/** What each map's version needs: without it, and for other names, monitors do not answer. */
const CAPS: Readonly<Record<VersionedMap, string>> = {
  monmap: 'mon r',
  osdmap: 'osd r',
  mdsmap: 'mds r',
  fsmap: 'mds r'
}

/** Why monitors may not tell the version of a map. */
function hintsOf(map: VersionedMap): SilenceHints {
  if (Object.hasOwn(CAPS, map)) return { caps: CAPS[map] }
  return { unknownName: { name: map, known: Object.keys(CAPS) } }
}

/** Maps that have an epoch, by the names of their subscriptions. */
export type MapName =
  'monmap' | 'osdmap' | 'mgrmap' | 'fsmap' | 'fsmap.user' | 'servicemap' | 'mdsmap' | `mdsmap.${number}`

/** Subscribes once from the epoch on: the monitor says nothing until there is such a map. */
export async function waitForMap(
  { requests, subscriptions, inquiry }: Core,
  map: MapName,
  epoch: number,
  options: WaitOptions
): Promise<void> {
  requests.throwIfClosed()
  if (!Number.isSafeInteger(epoch) || epoch < 0) throw outOfRange('epoch', 'The epoch must be an integer of at least 0')
  if ((subscriptions.have(map) ?? -1n) >= BigInt(epoch)) return
  const what = `${map} of epoch ${epoch}`
  const wait = async (signal: AbortSignal): Promise<void> => {
    const come = new LatestBuffer<unknown, true>(() => true)
    await nextOf(subscriptions.open(map, feedFor(map, undefined), come, { start: epoch, onetime: true }), signal)
  }
  const hints = { ...capsFor(map), otherwise: 'there is no such epoch yet' }
  await requests.inTime(what, options, wait, () => inquiry.explain({ what, hints, attempts: 0 }))
}

/** The monmap is for everybody. */
function capsFor(map: MapName): SilenceHints {
  if (map === 'monmap') return {}
  if (map === 'osdmap') return { caps: 'osd r' }
  return { caps: map.startsWith('mdsmap') || map.startsWith('fsmap') ? 'mds r' : 'mon r' }
}
