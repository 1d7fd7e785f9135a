import { tagName } from '../constants.js'
import { frameTitle } from '../errors.js'
import type { Clock } from '@cephwire/internal'
import type { FrameDirection, FrameRecord } from '../errors.js'

/** What a handshake sends without a tag. Tags are of one byte. */
export const Untagged = { Banner: 0x100, Connect: 0x101 } as const

const untaggedNames: ReadonlyMap<number, string> = new Map([
  [Untagged.Banner, 'BANNER'],
  [Untagged.Connect, 'CONNECT']
])

interface RecentFrame extends Pick<FrameRecord, 'direction' | 'at' | 'tag' | 'lengths'> {
  message: Pick<FrameRecord, 'messageType' | 'tid'> | undefined
}

interface RecentFramesInit {
  readonly clock: Clock
  /** Frames to remember, at least 1. */
  readonly capacity: number
  /** Gives the names of the protocol's tags. Default: those of msgr2. */
  readonly tagName?: (tag: number) => string
}

/**
 * The last frames of a connection in both directions, without their content. Errors carry them, because a peer that
 * rejects a frame closes without a reason.
 */
export class RecentFrames {
  readonly #clock: Clock
  readonly #began: number
  readonly #tagName: (tag: number) => string
  readonly #capacity: number
  #frames: RecentFrame[] = []
  readonly #last: Record<FrameDirection, RecentFrame | undefined> = { in: undefined, out: undefined }

  constructor({ clock, capacity, tagName: name = tagName }: RecentFramesInit) {
    this.#clock = clock
    this.#began = clock.now()
    this.#tagName = name
    this.#capacity = Math.max(1, capacity)
  }

  /** Milliseconds since the connection began. */
  get millis(): number {
    return this.#clock.now() - this.#began
  }

  /** @param tag or one of {@link Untagged} */
  add(direction: FrameDirection, tag: number, lengths: readonly number[]): void {
    const frame = { direction, at: this.millis, tag, lengths, message: undefined }
    this.#last[direction] = frame
    this.#frames.push(frame)
    if (this.#frames.length > 2 * this.#capacity) this.#frames = this.#frames.slice(-this.#capacity)
  }

  /** Says that the frame that was added last is a message. */
  noteMessage(messageType: number, tid: bigint): void {
    this.#frames.at(-1)!.message = { messageType, tid }
  }

  /** The last frames, oldest first. */
  records(): readonly FrameRecord[] {
    return Object.freeze(this.#frames.slice(-this.#capacity).map(frame => this.#record(frame)))
  }

  /** `; last sent: MESSAGE type 50 tid 7, 2 ms before; nothing received` */
  lastWords(): string {
    return this.#lastWord('sent', this.#last.out) + this.#lastWord('received', this.#last.in)
  }

  #lastWord(done: string, frame: RecentFrame | undefined): string {
    if (frame === undefined) return `; nothing ${done}`
    return `; last ${done}: ${frameTitle(this.#record(frame))}, ${Math.round(this.millis - frame.at)} ms before`
  }

  #record({ direction, at, tag, lengths, message }: RecentFrame): FrameRecord {
    const untagged = untaggedNames.get(tag)
    return Object.freeze({
      direction,
      at,
      tag: untagged === undefined ? tag : 0,
      name: untagged ?? this.#tagName(tag),
      lengths: Object.freeze([...lengths]),
      ...message
    })
  }
}
