/*
  Locks on objects     src/cls/lock/cls_lock_types.h, src/cls/lock/cls_lock_ops.h

  The class `lock` of the OSDs keeps them in attributes of the object. It does not keep anybody from changing the object.
*/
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
import * as steps from './steps.js'
import type { EntityAddr } from '@cephwire/codec'
import type { Step } from './steps.js'

/** ClsLockType */
const LockType = { None: 0, Exclusive: 1, Shared: 2 } as const
/** LOCK_FLAG_MAY_RENEW: takes the lock, or renews it. */
export const MAY_RENEW = 1
/** LOCK_FLAG_MUST_RENEW: refused with ENOENT for a lock that is not held. */
export const MUST_RENEW = 2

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

/** A holder of a lock. */
export interface Locker {
  /** The global_id of the client. */
  readonly client: bigint
  readonly cookie: string
  readonly addr: EntityAddr
  readonly description: string
  /** Undefined for a lock that does not expire. */
  readonly expires: Date | undefined
}

/** State of a lock. */
export interface LockInfo {
  /** False for a shared lock, and for a lock that was never taken. */
  readonly exclusive: boolean
  readonly tag: string
  readonly lockers: readonly Locker[]
}

/** The arguments of the method `lock`, without its flags. */
export interface LockRequest {
  readonly name: string
  readonly cookie: string
  readonly shared: boolean
  readonly tag: string
  readonly description: string
  /** Milliseconds; 0 for a lock that does not expire. */
  readonly duration: number
}

export function lockStep({ shared, duration, ...request }: LockRequest, flags: number): Step<unknown> {
  const type = shared ? LockType.Shared : LockType.Exclusive
  return steps.call('lock', 'lock', encode(lockInput, { ...request, type, duration: utimeFromMillis(duration), flags }))
}

export const unlockStep = ({ name, cookie }: LockRequest): Step<unknown> =>
  steps.call('lock', 'unlock', encode(unlockInput, { name, cookie }))

export function breakLockStep(name: string, { client, cookie }: Pick<Locker, 'client' | 'cookie'>): Step<unknown> {
  if (typeof client !== 'bigint' || typeof cookie !== 'string') {
    throw new TypeError('The locker must be an entry of listLockers(): { client: bigint, cookie: string }')
  }
  const locker = { type: EntityType.Client, num: client }
  return steps.call('lock', 'break_lock', encode(breakInput, { name, locker, cookie }))
}

export const lockInfoStep = (name: string): Step<LockInfo> => ({
  ...steps.call('lock', 'get_info', encode(infoInput, { name })),
  read: decodeLockInfo
})

function decodeLockInfo(output: Uint8Array): LockInfo {
  const { lockers, type, tag } = decode(infoOutput, output)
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

export const lockNamesStep = (): Step<readonly string[]> => ({
  ...steps.call('lock', 'list_locks', ''),
  read: output => decode(namesOutput, output).locks
})
