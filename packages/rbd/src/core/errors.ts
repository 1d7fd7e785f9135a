import { Errno } from '@cephwire/codec'
import { isError } from '@cephwire/codec/internal'
import { isErrno, PoolNotFoundError, RadosError } from '@cephwire/rados'
import { amendError } from '@cephwire/rados/internal'
import type { Pool } from '@cephwire/rados'

/** Cause of EDQUOT when a snapshot is added to an image's header. */
export const SNAPSHOT_LIMIT_REACHED = 'the image has reached its snapshot limit'

/** Returns whether the error reports a missing object. A missing pool does not match. */
export const isMissing = (error: unknown): boolean => isErrno(error, 'ENOENT')

/**
 * Awaits `work`, and resolves to undefined if it rejects with PoolNotFoundError. An image may refer to a pool that has
 * since been deleted.
 */
export const ignoreMissingPool = <T>(work: Promise<T>): Promise<T | undefined> =>
  work.catch((error: unknown) => {
    if (!(error instanceof PoolNotFoundError)) throw error
    return undefined
  })

/**
 * Creates the RadosError for a failed image operation. Callers pass the errno that librbd would report for that
 * failure.
 */
export const imageError = (errno: keyof typeof Errno, pool: Pool, oid: string, what: string): RadosError =>
  new RadosError(Errno[errno], { pool: pool.name, oid }, what)

/**
 * Awaits the cleanup after an error, and throws that error. If the cleanup fails too, the message and the property `leftover`
 * say what is left, and which command removes it.
 */
export async function throwAfterCleanup(error: unknown, cleanup: Promise<unknown>, leftover: string): Promise<never> {
  const isClean = await cleanup.then(() => true).catch(() => false)
  if (isClean) throw error
  // Anything but a RadosError may be the reason of the caller's signal, and is wrapped.
  const why = isError(error) ? error.message : String(error)
  const failure =
    error instanceof RadosError ? error : new RadosError(Errno.ECANCELED, { pool: '', oid: '' }, why, { cause: error })
  const { leftover: earlier } = failure as { readonly leftover?: string }
  const message = `${failure.message}. ${leftover}`
  throw amendError(failure, { message, leftover: earlier === undefined ? leftover : `${earlier}. ${leftover}` })
}

/** Marks an error that names an image. It is a property, so that a copy of the error has it too. */
const NAMED = Symbol('named')

/**
 * Rewrites the message of a RadosError to name the image instead of the RADOS object. The class and fields are
 * unchanged, and only the first rewrite of an error applies.
 *
 * @returns the same error
 */
export function withSubject(error: unknown, subject: string): unknown {
  if (!(error instanceof RadosError) || error.oid === '' || NAMED in error) return error
  Object.defineProperty(error, NAMED, { value: true })
  const { message, stack } = error
  const start = message.lastIndexOf(` (${error.pool}/`)
  if (start < 0) return error
  const { leftover } = error as { readonly leftover?: string }
  error.message = `${message.slice(0, start)} (${subject})${leftover === undefined ? '' : `. ${leftover}`}`
  if (stack !== undefined) error.stack = stack.replace(message, () => error.message)
  return error
}
