import { fieldsToJson, printable } from '@cephwire/codec'
import { toBuffer } from '@cephwire/internal'
import { decodeFront, kvData } from '@cephwire/messages'
import type { Feed, Update, WatchBuffer } from './watcher.js'

/** Keys of the config-key store that begin with a prefix, and what changed in them. */
export interface KVUpdate {
  /** Of the store as a whole. */
  readonly version: bigint
  /** Whether `data` is what changed since the update before; otherwise it is everything there is. */
  readonly incremental: boolean
  /** Values by whole key; undefined: the key is gone. */
  readonly data: ReadonlyMap<string, Buffer | undefined>
}

const printableUpdate = printable<KVUpdate>(fieldsToJson)

export const kvFeed: Feed<KVUpdate> = {
  type: kvData.type,
  whole: false,
  dedicated: true,
  read(message, name) {
    const { prefix, version, incremental, data } = decodeFront(kvData, message)
    if (name !== `kv:${prefix}`) return undefined
    const values = new Map(Array.from(data, ([key, bytes]) => [key, bytes && toBuffer(bytes)]))
    return { version, value: { version, incremental, data: values } }
  }
}

/**
 * Merges updates without a loss: a key that changed twice appears once. The first update has all keys, unless the watcher
 * has a start.
 */
export class KVBuffer implements WatchBuffer<KVUpdate, KVUpdate> {
  #begun: boolean
  #waiting: KVUpdate | undefined

  /** @param start the first version wanted: increments from there on are enough; 0 for all keys first */
  constructor(start: number) {
    this.#begun = start > 0
  }

  put({ value }: Update<KVUpdate>): boolean {
    const { version, incremental, data } = value
    if (incremental && !this.#begun) return false
    this.#begun = true
    // Monitors send an empty increment when other keys of the store change.
    if (incremental && data.size === 0 && this.#waiting === undefined) return true
    if (!incremental || this.#waiting === undefined) {
      this.#waiting = value
      return true
    }
    const merged = new Map(this.#waiting.data)
    for (const [key, bytes] of data) {
      if (bytes === undefined && !this.#waiting.incremental) merged.delete(key)
      else merged.set(key, bytes)
    }
    this.#waiting = { version, incremental: this.#waiting.incremental, data: merged }
    return true
  }

  get waiting(): boolean {
    return this.#waiting !== undefined
  }

  take(): KVUpdate | undefined {
    const update = this.#waiting
    this.#waiting = undefined
    return update && printableUpdate(update)
  }

  reset(): void {
    this.#begun = false
    this.#waiting = undefined
  }
}
