import { toBuffer } from '@cephwire/internal'
import { decodeFront, encodeMessage, monGetOSDMap, osdMap } from '@cephwire/messages'
import { outOfRange } from '../errors.js'
import type { MMonGetOSDMap, MOSDMap } from '@cephwire/messages'
import type { OutgoingMessage } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { BareRequest, WaitOptions } from './request.js'
import type { TimeoutCause } from './silence.js'

export interface GetOsdMapsOptions extends Pick<OSDMapRange, 'kind'>, WaitOptions {}

/** Asks for a range, message by message, until it is complete. */
export async function getOsdMaps(
  { requests, monmaps, inquiry }: Core,
  from: number,
  to: number,
  { signal, timeout, ...kind }: GetOsdMapsOptions
): Promise<OSDMaps> {
  requests.throwIfClosed()
  const collector = new OSDMapsCollector(monmaps.monmap.fsid, { from, to, ...kind })
  const what = `osdmaps ${from} to ${to}`
  const collect = async (signal: AbortSignal): Promise<void> => {
    while ((await requests.run({ ...osdMapsRequest(what, collector), signal, timeout: 0 })) !== 'done');
  }
  const facts = (): TimeoutCause | undefined => inquiry.explain({ what, hints: {}, attempts: 1 })
  await requests.inTime(what, { signal, timeout }, collect, facts)
  return collector.result
}

type Verdict = ReturnType<OSDMapsCollector['take']>

/** One message for what is missing. Answers have no tid: the collector knows which osdmaps it has asked for. */
function osdMapsRequest(what: string, collector: OSDMapsCollector): BareRequest<Verdict> {
  let verdict: () => Verdict = () => 'wait'
  return {
    what,
    encode: tid => encodeGetOsdMaps(collector.question, tid),
    replyType: osdMap.type,
    readOnly: true,
    isAnswer(message) {
      const maps = decodeFront(osdMap, message)
      try {
        const taken = collector.take(maps)
        verdict = () => taken
        return taken !== 'wait'
      } catch (error) {
        // The error is for the caller, not for the session.
        verdict = () => {
          throw error
        }
        return true
      }
    },
    decode: () => verdict()
  }
}

/** Which osdmaps of the past. */
export interface OSDMapRange {
  /** Epoch of the first. Epochs that are forgotten are left out. */
  readonly from: number
  /** Epoch of the last. Epochs that do not exist yet are left out. */
  readonly to: number
  /** Whole maps, the differences between them, or both. Default: `both`. */
  readonly kind?: 'maps' | 'incrementals' | 'both'
}

/** Osdmaps by epoch, as the monitors have encoded them. */
export interface OSDMaps {
  readonly maps: ReadonlyMap<number, Buffer>
  /** By the epoch that they lead to. */
  readonly incrementals: ReadonlyMap<number, Buffer>
}

/** What one message asks for. */
export type OSDMapsQuestion = Pick<MMonGetOSDMap, 'fullFirst' | 'fullLast' | 'incFirst' | 'incLast'>

/**
 * Asks for osdmaps; needs no caps. A monitor answers a question with 40 maps at most (osd_map_message_max), and with
 * whole maps before incrementals.
 *
 * @param tid for the header only: the answer does not have it
 */
export function encodeGetOsdMaps(question: OSDMapsQuestion, tid: bigint): OutgoingMessage {
  return { tid, ...encodeMessage(monGetOSDMap, { version: 0n, ...question }) }
}

/** Maps of one range, and their bytes (docs/limits.md). */
const MAX_MAPS = 65_536
const MAX_BYTES = 1024 * 1024 * 1024
const MAX_EPOCH = 0xffffffff

/** The maps of one kind that are still to come. */
class Missing {
  readonly held = new Map<number, Buffer>()
  readonly #to: number
  #next: number

  constructor(from: number, to: number) {
    this.#next = from
    this.#to = to
  }

  /** The first epoch that has not come; undefined when all have. */
  get first(): number | undefined {
    while (this.held.has(this.#next)) this.#next++
    return this.#next <= this.#to ? this.#next : undefined
  }

  /** Epochs before `lowest` do not come any more. */
  forget(lowest: number): void {
    this.#next = Math.max(this.#next, lowest)
  }

  /** @returns the bytes that are new */
  take(maps: ReadonlyMap<number, Uint8Array>): number {
    let bytes = 0
    for (const [epoch, map] of maps) {
      if (epoch < this.#next || epoch > this.#to || this.held.has(epoch)) continue
      this.held.set(epoch, toBuffer(map))
      bytes += map.length
    }
    return bytes
  }
}

/**
 * Collects the osdmaps of one range. Ask `question`, and give `take` every MOSDMap that comes: maps of a subscription
 * count as well. After a lost session ask `question` again.
 */
export class OSDMapsCollector {
  readonly #fsid: string
  readonly #to: number
  readonly #maps: Missing
  readonly #incrementals: Missing
  #bytes = 0

  /** @throws RangeError for an invalid range */
  constructor(fsid: string, { from, to, kind = 'both' }: OSDMapRange) {
    if (!isEpoch(from) || !isEpoch(to) || from > to) {
      throw outOfRange('from', `Osdmaps from ${from} to ${to}: expected epochs, the first not behind the last`)
    }
    this.#fsid = fsid
    this.#to = to
    this.#maps = new Missing(from, kind === 'incrementals' ? 0 : to)
    this.#incrementals = new Missing(from, kind === 'maps' ? 0 : to)
  }

  /** The next question. */
  get question(): OSDMapsQuestion {
    const full = this.#maps.first
    const inc = this.#incrementals.first
    return {
      fullFirst: full ?? 0,
      fullLast: full === undefined ? 0 : this.#to,
      incFirst: inc ?? 0,
      incLast: inc === undefined ? 0 : this.#to
    }
  }

  /** The maps so far, as views of the messages that brought them. */
  get result(): OSDMaps {
    return { maps: this.#maps.held, incrementals: this.#incrementals.held }
  }

  /**
   * @returns `done` when the sender has no more; `ask` when `question` has become another; `wait` when the answer to it
   * is still to come: an answer begins with the first map that is missing
   * @throws RangeError when the range has more maps or bytes than the client keeps
   */
  take(message: MOSDMap): 'done' | 'ask' | 'wait' {
    if (message.fsid !== this.#fsid) return 'wait'
    const kinds = [this.#maps, this.#incrementals]
    for (const kind of kinds) kind.forget(message.clusterOsdmapTrimLowerBound)
    const before = kinds.map(kind => kind.first)
    this.#bytes += this.#maps.take(message.maps) + this.#incrementals.take(message.incrementalMaps)
    if (this.#count > MAX_MAPS || this.#bytes > MAX_BYTES) {
      throw outOfRange('to', `More than ${MAX_MAPS} osdmaps or ${MAX_BYTES} bytes of them: ask for fewer`)
    }
    const after = kinds.map(kind => kind.first)
    if (after.every(epoch => epoch === undefined)) return 'done'
    // An empty message may be the answer to somebody else. It is the end if the sender cannot have what is missing.
    const isEmpty = message.maps.size + message.incrementalMaps.size === 0
    if (isEmpty && after.every(epoch => epoch === undefined || epoch > message.newestMap)) return 'done'
    // Maps that were not asked for say nothing about the answer.
    return after.every((epoch, i) => epoch === before[i]) ? 'wait' : 'ask'
  }

  get #count(): number {
    return this.#maps.held.size + this.#incrementals.held.size
  }
}

const isEpoch = (epoch: number): boolean => Number.isInteger(epoch) && epoch >= 1 && epoch <= MAX_EPOCH
