/*
  Locks on objects     src/cls/lock/cls_lock_types.h, src/cls/lock/cls_lock_ops.h

  The class `lock` of the OSDs keeps them in attributes of the object. It does not keep anybody from changing the object.
*/
import { randomUUID } from 'node:crypto'
import {
  decode,
  encode,
  entityAddrCodec,
  entityNameCodec,
  EntityType,
  utimeCodec,
  utimeFromMillis,
  utimeToMillis
} from '@cephwire/codec'
import { list, record, string, u8, versioned } from '@cephwire/codec/struct'
import { later, systemClock } from '@cephwire/messenger/clock'
import { checkOptions, errnoNumber } from '@cephwire/mon-client'
import { RadosError } from './errors.js'
import { opOptionKinds } from './pool-options.js'
import type { EntityAddr, OptionKinds } from '@cephwire/codec'
import type { OpOptions } from './pool-options.js'

/** ClsLockType */
const LockType = { None: 0, Exclusive: 1, Shared: 2 } as const
/** LOCK_FLAG_MAY_RENEW: takes the lock, or renews it. */
const MAY_RENEW = 1
/** LOCK_FLAG_MUST_RENEW: refused with ENOENT for a lock that is not held. */
const MUST_RENEW = 2

const HEAD = { v: 1, compat: 1 } as const

/** cls_lock_lock_op */
const lockInput = versioned(HEAD, {
  name: string,
  type: u8,
  cookie: string,
  tag: string,
  description: string,
  /** Zero for ever. */
  duration: utimeCodec,
  flags: u8
})
/** cls_lock_unlock_op */
const unlockInput = versioned(HEAD, { name: string, cookie: string })
/** cls_lock_break_op */
const breakInput = versioned(HEAD, { name: string, locker: entityNameCodec, cookie: string })
/** cls_lock_get_info_op */
const infoInput = versioned(HEAD, { name: string })
/** cls_lock_get_info_reply */
const infoOutput = versioned(HEAD, {
  lockers: list(
    record({
      id: versioned(HEAD, { locker: entityNameCodec, cookie: string }),
      info: versioned(HEAD, { expiration: utimeCodec, addr: entityAddrCodec, description: string })
    })
  ),
  type: u8,
  tag: string
})
/** cls_lock_list_locks_reply */
const namesOutput = versioned(HEAD, { locks: list(string) })

/** How to take a lock. */
export interface LockOptions extends OpOptions {
  /** Whether others may have it, too, if they want it shared. Default: false. */
  readonly shared?: boolean
  /**
   * Milliseconds after which the lock ends unless it is renewed, which happens by itself while this process lives. 0: it never
   * ends by itself, not even if this process dies. Default: 30 000.
   */
  readonly duration?: number
  /** For people who look at the lockers. */
  readonly description?: string
  /** Others have to give the same for a shared lock. */
  readonly tag?: string
  /** Tells the locks of one client apart. Default: a random one. */
  readonly cookie?: string
  /** Fails with ENOENT if there is no such object. Default: false, the object is made. */
  readonly mustExist?: boolean
}

const lockKinds = {
  ...opOptionKinds,
  shared: 'boolean',
  duration: 'number',
  description: 'string',
  tag: 'string',
  cookie: 'string',
  mustExist: 'boolean'
} as const satisfies OptionKinds<LockOptions>

/** Somebody who holds a lock. */
export interface Locker {
  /** The global_id of the client. */
  readonly client: bigint
  readonly cookie: string
  readonly addr: EntityAddr
  readonly description: string
  /** Undefined for a lock that never ends by itself. */
  readonly expires: Date | undefined
}

/** What is known of a lock. */
export interface LockInfo {
  /** False also for a lock that nobody has had yet. */
  readonly exclusive: boolean
  readonly tag: string
  readonly lockers: readonly Locker[]
}

/** Calls a method of the class `lock` for one object. */
export type CallLock = (
  method: string,
  input: Uint8Array,
  options: (OpOptions & { readonly writes?: boolean }) | undefined
) => Promise<Uint8Array>

/** A lock that this client holds. */
export class ObjectLock implements AsyncDisposable {
  readonly cookie: string
  readonly #call: CallLock
  readonly #name: string
  readonly #lost = new AbortController()
  readonly #ended: () => void
  #stopRenewing = (): void => undefined
  #released: Promise<void> | undefined

  /** @internal use Pool#lock() */
  constructor(call: CallLock, name: string, cookie: string, ended: () => void) {
    this.#call = call
    this.#name = name
    this.cookie = cookie
    this.#ended = ended
  }

  /** Aborted when the lock is lost. Give it to whatever may only be done with the lock. */
  get signal(): AbortSignal {
    return this.#lost.signal
  }

  /** @param since when it was asked for: the OSD counts from a later time */
  #renewLater(since: number, duration: number, renew: (timeout: number) => Promise<unknown>): void {
    this.#stopRenewing = later(systemClock, since + duration / 3 - systemClock.now(), () => {
      const now = systemClock.now()
      renew(Math.max(1, since + duration - now)).then(
        () => this.#released ?? this.#renewLater(now, duration, renew),
        (error: unknown) => this.#end(error)
      )
    })
  }

  /** Takes the lock, and keeps it. */
  async take({ shared = false, duration = 30_000, description = '', tag = '', ...op }: LockOptions): Promise<void> {
    const type = shared ? LockType.Shared : LockType.Exclusive
    const { cookie } = this
    const ask = (flags: number, options: OpOptions): Promise<unknown> => {
      const input = { name: this.#name, type, cookie, tag, description, duration: utimeFromMillis(duration), flags }
      return this.#call('lock', encode(lockInput, input), { ...options, writes: true })
    }
    let since = systemClock.now()
    try {
      await ask(0, op)
      // After an answer that took so long, the lock may have ended, and somebody else may have it.
      if (duration > 0 && systemClock.now() - since > duration / 2) {
        const { signal, timeout = 0 } = op
        const left = timeout === 0 ? Infinity : Math.max(1, since + timeout - systemClock.now())
        since = systemClock.now()
        await ask(MAY_RENEW, { signal, timeout: Math.min(duration, left) })
      }
    } catch (error) {
      // Unless an OSD has refused it, this client may have the lock, and nobody would give it back.
      const isRefused = error instanceof RadosError && error.code === 'ERR_CEPH_RADOS'
      if (!isRefused) void this.close()
      throw error
    }
    if (duration > 0) this.#renewLater(since, duration, timeout => ask(MUST_RENEW, { timeout }))
  }

  #end(reason: unknown): void {
    this.#stopRenewing()
    this.#lost.abort(reason)
    this.#ended()
  }

  /** Gives the lock back. Idempotent. @throws RadosError: then it ends after its duration */
  release(): Promise<void> {
    return (this.#released ??= this.#release())
  }

  async #release(): Promise<void> {
    this.#end(new Error('The lock was released'))
    try {
      const input = encode(unlockInput, { name: this.#name, cookie: this.cookie })
      await this.#call('unlock', input, { writes: true })
    } catch (error) {
      // It has ended, or somebody has broken it.
      if (!(error instanceof RadosError && error.errno === ENOENT)) throw error
    }
  }

  /** Leaves the lock as it is: it ends after its duration, or when somebody breaks it. */
  leave(): void {
    this.#released = Promise.resolve()
    this.#end(new Error('The lock was left'))
  }

  /** When the client is closed. */
  async close(): Promise<void> {
    await this.release().catch(() => undefined)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release()
  }
}

const ENOENT = errnoNumber('ENOENT')!

export function newLock(call: CallLock, name: string, options: LockOptions, ended: () => void): ObjectLock {
  checkOptions(options, lockKinds)
  return new ObjectLock(call, name, options.cookie ?? randomUUID(), ended)
}

export async function lockInfo(call: CallLock, name: string, options?: OpOptions): Promise<LockInfo> {
  const { lockers, type, tag } = decode(infoOutput, await call('get_info', encode(infoInput, { name }), options))
  return {
    // There is another exclusive type, whose object is removed with the lock.
    exclusive: type !== LockType.None && type !== LockType.Shared,
    tag,
    lockers: lockers.map(({ id: { locker, cookie }, info: { expiration, addr, description } }) => {
      const expires = expiration.sec === 0 ? undefined : new Date(utimeToMillis(expiration))
      return { client: locker.num, cookie, addr, description, expires }
    })
  }
}

export async function lockNames(call: CallLock, options?: OpOptions): Promise<readonly string[]> {
  return decode(namesOutput, await call('list_locks', new Uint8Array(0), options)).locks
}

export async function breakLock(
  call: CallLock,
  name: string,
  { client, cookie }: Pick<Locker, 'client' | 'cookie'>,
  options?: OpOptions
): Promise<void> {
  const input = { name, locker: { type: EntityType.Client, num: client }, cookie }
  await call('break_lock', encode(breakInput, input), { ...options, writes: true })
}
