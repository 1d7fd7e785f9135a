import { OsdFlag } from '@cephwire/messages/osd-ops'
import type { OptionKinds } from '@cephwire/internal'
import type { ReadFrom } from './near.js'
import type { SnapContext } from './op.js'

/** How one operation is to be treated. */
export interface OpOptions {
  /** Gives up: rejects with its reason. A write may still be done. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds; 0 for no limit. Default: the client's. */
  readonly timeout?: number | undefined
}

export interface ReadOptions extends OpOptions {
  /** Who answers. Default: that of the pool's view, then the client's. */
  readonly read?: ReadFrom | undefined
  /** Waits for the writes that other clients have on their way. Default: false. */
  readonly ordered?: boolean | undefined
}

/** How several changes are to be made. */
export interface WriteOptions extends OpOptions {
  /** What `stat` says from then on. Default: now. */
  readonly mtime?: Date
}

/** Which bytes of an object to read, and where to. */
export interface ReadRange {
  /** Default: 0. */
  readonly offset?: number
  /** Default: up to the end, or as much as fits into `into`. */
  readonly length?: number
  /**
   * Takes the bytes, and the result is a part of it. Reading large objects into a buffer that serves again and again takes
   * half the processor's time. After an error nothing is written to it any more.
   */
  readonly into?: Uint8Array
}

/** What a write has made of the object. */
export interface Written {
  readonly version: bigint
}

/** Which objects of a pool are meant, and how they are read and written. */
export interface PoolView {
  /** Default: the namespace without a name. */
  readonly namespace?: string
  /** Objects with the same locator are kept together. Default: the name of each. */
  readonly locator?: string
  /** Reads the objects as they were in this snapshot, and refuses writes with EROFS. Default: as they are now. */
  readonly snapshot?: bigint | undefined
  /** The snapshots that writes keep apart, in a pool whose snapshots its users manage. */
  readonly snapContext?: SnapContext | undefined
  /**
   * What writes do when the pool is full: `try` has those that take space refused with ENOSPC or EDQUOT, `force` does them all
   * the same. Default: they wait for room.
   */
  readonly full?: 'try' | 'force' | undefined
  /** Who answers reads. Default: the client's. */
  readonly read?: ReadFrom | undefined
}

export const readFromKinds: readonly ReadFrom[] = ['primary', 'nearest', 'balanced']

export const opOptionKinds = {
  signal: 'signal',
  timeout: 'number',
  mtime: 'any',
  read: readFromKinds,
  ordered: 'boolean'
} as const satisfies OptionKinds<ReadOptions & WriteOptions>

/** What they may be is said where all places in objects are checked. */
export const rangeKinds = { offset: 'any', length: 'any', into: 'any' } as const satisfies OptionKinds<ReadRange>

export const viewKinds = {
  namespace: 'string',
  locator: 'string',
  snapshot: 'bigint',
  snapContext: 'object',
  full: ['try', 'force'],
  read: readFromKinds
} as const satisfies OptionKinds<PoolView>

export const fullFlags = { try: OsdFlag.FullTry, force: OsdFlag.FullTry | OsdFlag.FullForce } as const
