import { CryptoKey, formatAuthEntity, parseAuthEntity } from '@cephwire/auth'
import { checkOptions } from '@cephwire/internal'
import type { AuthEntity, CryptoKeyType, RandomBytes } from '@cephwire/auth'
import type { Notify, Timekeeper } from './change-feed.js'
import type { OptionKinds } from '@cephwire/internal'

/** An entity that may log in. */
export interface AuthEntry {
  readonly entity: AuthEntity
  readonly key: CryptoKey
  /** What it may do, by service: `mon` → `allow r`. */
  readonly caps: ReadonlyMap<string, string>
}

/** Fields that `set` replaces. A new entity gets a fresh key and no caps by default. */
export interface AuthChange {
  readonly key?: CryptoKey
  readonly caps?: ReadonlyMap<string, string> | Readonly<Record<string, string>>
}

const changeKinds = {
  key: 'object',
  caps: 'object'
} as const satisfies OptionKinds<AuthChange>

/** Ceph starts with this global_id, too. */
const FIRST_GLOBAL_ID = 4100n

/** The keyring of the cluster: entities, their keys and their caps. */
export class AuthState {
  /** Type of new keys. */
  readonly keyType: CryptoKeyType
  readonly #random: RandomBytes
  readonly #time: Timekeeper
  readonly #notify: Notify
  readonly #entries = new Map<string, AuthEntry>()
  #version = 1
  #lastGlobalId = FIRST_GLOBAL_ID

  constructor(keyType: CryptoKeyType, random: RandomBytes, time: Timekeeper, notify: Notify) {
    this.keyType = keyType
    this.#random = random
    this.#time = time
    this.#notify = notify
  }

  get version(): number {
    return this.#version
  }

  /** In the order of their names. */
  get entries(): readonly AuthEntry[] {
    return [...this.#entries.keys()].sort().map(name => this.#entries.get(name)!)
  }

  /** @param entity `client.admin`, or in parts */
  get(entity: AuthEntity | string): AuthEntry | undefined {
    return this.#entries.get(typeof entity === 'string' ? entity : formatAuthEntity(entity))
  }

  /**
   * Adds an entity, or changes its key or caps.
   *
   * @throws AuthError when the text is not the name of an entity
   */
  set(entity: AuthEntity | string, change: AuthChange = {}): AuthEntry {
    checkOptions(change, changeKinds, 'auth.set')
    const { key, caps } = change
    const who = typeof entity === 'string' ? parseAuthEntity(entity) : entity
    const name = formatAuthEntity(who)
    const old = this.#entries.get(name)
    const entry: AuthEntry = {
      entity: who,
      key: key ?? old?.key ?? this.generateKey(),
      caps: caps === undefined ? (old?.caps ?? new Map()) : new Map(caps instanceof Map ? caps : Object.entries(caps))
    }
    this.#entries.set(name, entry)
    this.#changed()
    return entry
  }

  /** @returns whether there was such an entity */
  remove(entity: AuthEntity | string): boolean {
    const removed = this.#entries.delete(typeof entity === 'string' ? entity : formatAuthEntity(entity))
    if (removed) this.#changed()
    return removed
  }

  /** A fresh key, which is not in the keyring. */
  generateKey(type: CryptoKeyType = this.keyType): CryptoKey {
    return CryptoKey.generate(type, { random: this.#random, created: this.#time.now() })
  }

  /** A global_id that has never been used. */
  nextGlobalId(): bigint {
    this.#lastGlobalId++
    return this.#lastGlobalId
  }

  #changed(): void {
    this.#version++
    this.#notify('auth')
  }
}
