import { PoolNotFoundError, RadosError } from './errors.js'

/** Returns whether the error is a RadosError with one of these errnos. A missing pool is not a missing object, and never matches. */
export const isErrno = (error: unknown, ...errnoNames: readonly string[]): boolean =>
  error instanceof RadosError && !(error instanceof PoolNotFoundError) && errnoNames.includes(error.errnoName)

/**
 * Gives undefined in place of one error: `await unless('ENOENT', pool.read(oid))`.
 *
 * @param errnoName of a RadosError
 * @throws all other errors, and PoolNotFoundError
 */
export async function unless<T>(errnoName: string, work: Promise<T>): Promise<T | undefined> {
  try {
    return await work
  } catch (error) {
    if (isErrno(error, errnoName)) return undefined
    throw error
  }
}
