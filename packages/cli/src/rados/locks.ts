import { formatSockaddr, utimeFromMillis } from '@cephwire/codec'
import { formatLocal } from '../terminal/units.js'
import { RadosFailure, tried } from './failure.js'
import { formatOrJson, formatted } from './format.js'
import { print, sizeOf } from './job.js'
import type { Locker, LockInfo } from '@cephwire/rados'
import type { PoolJob } from './job.js'

/** `lock list OBJECT`: prints JSON, also without `-f`. */
export async function listLocks({ pool, words: [oid = ''], flags, io, op }: PoolJob): Promise<void> {
  const names = await tried('ERROR: rados_list_locks()', pool.listLocks(oid, op))
  await print(io, formatted(formatOrJson(flags), 'object', { objname: oid, locks: names.map(name => ({ name })) }))
}

/** `lock info OBJECT NAME`: prints JSON, also without `-f`. */
export async function lockInfo({ pool, words: [oid = '', name = ''], flags, io, op }: PoolJob): Promise<void> {
  const asked = (async () => {
    const lock = await pool.listLockers(oid, name, op)
    // One that nobody has had yet is of no type.
    const isKnown = lock.lockers.length > 0 || (await pool.listLocks(oid, op)).includes(name)
    return { lock, type: !isKnown ? 'none' : lock.exclusive ? 'exclusive' : 'shared' }
  })()
  const { lock, type }: { readonly lock: LockInfo; readonly type: string } = await tried(
    'ERROR: rados_lock_get_lock_info()',
    asked
  )
  await print(
    io,
    formatted(formatOrJson(flags), 'lock', { name, type, tag: lock.tag, lockers: lock.lockers.map(lockerToJson) })
  )
}

const lockerToJson = ({ client, cookie, description, expires, addr }: Locker): object => ({
  name: `client.${client}`,
  cookie,
  description,
  expiration: formatLocal(utimeFromMillis(expires?.getTime() ?? 0)),
  addr: `${formatSockaddr(addr)}/${addr.nonce}`
})

/** `lock get OBJECT NAME`: the lock stays held after the program exits. */
export async function getLock({ pool, words: [oid = '', name = ''], flags, op }: PoolJob): Promise<void> {
  const {
    lockType = 'exclusive',
    lockCookie: cookie = '',
    lockTag: tag = '',
    lockDescription: description = ''
  } = flags
  if (lockType !== 'exclusive' && lockType !== 'shared') {
    throw new RadosFailure('unknown lock type was specified, aborting')
  }
  const duration = sizeOf('lock-duration', flags.lockDuration, 0) * 1000
  const taken = pool.lock(oid, name, { ...op, shared: lockType === 'shared', duration, cookie, tag, description })
  const lock = await tried('ERROR: failed locking', taken)
  lock.abandon()
}

/** `lock break OBJECT NAME LOCKER` */
export async function breakLock({
  pool,
  words: [oid = '', name = '', locker = ''],
  flags,
  op
}: PoolJob): Promise<void> {
  const [, client] = /^client\.(\d{1,19})$/.exec(locker) ?? []
  if (client === undefined) throw new RadosFailure(`ERROR: failed to parse locker name (${locker})`)
  const holder = { client: BigInt(client), cookie: flags.lockCookie ?? '' }
  await tried('ERROR: failed breaking lock', pool.breakLock(oid, name, holder, op))
}
