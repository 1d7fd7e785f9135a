import { CEPH_FEATURES_ALL, CodecError, decode, encode, toBytes } from '@cephwire/codec'
import { checkOptions, toBuffer } from '@cephwire/internal'
import type { BytesLike, Codec, Features } from '@cephwire/codec'
import type { Notify, Topic } from './change-feed.js'

/**
 * Decodes a map of the caller's own. When the bytes are not a map, clients still get them, and commands answer from the
 * map before.
 */
export function readGiven<T>(read: (bytes: Uint8Array) => T, bytes: Uint8Array, before: T): T {
  try {
    return read(bytes)
  } catch (error) {
    if (error instanceof CodecError) return before
    throw error
  }
}

/** An object with every field of a struct as a key, including the optional fields. */
export type Fields<T> = Readonly<Record<Exclude<keyof T, 'encoding'>, unknown>>

/** @throws TypeError if `changes` has a key that is not a field of `struct` */
export function checkFields(changes: object, struct: object, method: string): void {
  checkOptions(changes, Object.fromEntries(Object.keys(struct).map(field => [field, 'any' as const])), method)
}

/** A map that keeps only its newest epoch: mgrmap, fsmap, servicemap. */
export class MapState<T extends { readonly epoch: number } = { readonly epoch: number }> {
  readonly #topic: Topic
  readonly #codec: Codec<T>
  readonly #notify: Notify
  readonly #fields: Fields<T>
  #map: T
  /** Bytes of a caller's own. */
  #given: Uint8Array | undefined

  constructor(topic: Topic, codec: Codec<T>, first: T, fields: Fields<T>, notify: Notify) {
    this.#topic = topic
    this.#codec = codec
    this.#fields = fields
    this.#map = first
    this.#notify = notify
  }

  /** The value that commands answer from and that clients get. */
  get map(): T {
    return this.#map
  }

  get epoch(): number {
    return this.#map.epoch
  }

  get firstCommitted(): number {
    return 1
  }

  /** The map as a client of the newest release gets it. */
  get bytes(): Buffer {
    return this.bytesFor(CEPH_FEATURES_ALL)
  }

  /** The map as a peer with these features gets it. */
  bytesFor(features: Features): Buffer {
    return toBuffer(this.#given ?? encode(this.#codec, this.#map, features))
  }

  /** Replaces some fields, in a new epoch. @returns the epoch */
  update(changed: Partial<T>): number {
    checkFields(changed, this.#fields, `${this.#topic}.update`)
    return this.#next({ ...this.#map, ...changed, epoch: this.epoch + 1 }, undefined)
  }

  /** The same map in a new epoch. */
  bump(): number {
    return this.update({})
  }

  /** A map of the caller's own, sent byte for byte. @param epoch the one that is in it; default: the next */
  set(bytes: BytesLike, epoch = this.epoch + 1): number {
    const given = Uint8Array.from(toBytes(bytes))
    const map = readGiven(bytes => decode(this.#codec, bytes), given, this.#map)
    return this.#next({ ...map, epoch }, given)
  }

  #next(map: T, given: Uint8Array | undefined): number {
    this.#map = map
    this.#given = given
    this.#notify(this.#topic)
    return map.epoch
  }
}
