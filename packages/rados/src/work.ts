/*
  Work on many objects: several at a time, and without those that have gone.
*/
import { PoolNotFoundError, RadosError } from './errors.js'

type Items<T> = AsyncIterable<T> | Iterable<T>

/** Enough to keep a few OSDs busy. */
const AT_A_TIME = 16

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

/**
 * Does the work for each item, for `most` at a time. After an error it begins no more, and waits for those that have begun.
 *
 * @returns the number of items
 * @throws the first error of the work or of the items
 */
export async function withEach<T>(
  items: Items<T>,
  work: (item: T) => Promise<unknown>,
  most = AT_A_TIME
): Promise<number> {
  const errors: unknown[] = []
  const running = new Set<Promise<unknown>>()
  let count = 0
  try {
    for await (const item of items) {
      if (running.size >= most) await Promise.race(running)
      if (errors.length > 0) break
      const one: Promise<unknown> = work(item)
        .catch((error: unknown) => errors.push(error))
        .then(() => running.delete(one))
      running.add(one)
      count++
    }
  } catch (error) {
    errors.push(error)
  }
  await Promise.all(running)
  if (errors.length > 0) throw errors[0]
  return count
}

/**
 * Does the work for each item, for `most` at a time, and gives the results in the order of the items. No more begins while
 * nobody takes a result.
 *
 * @throws the error of the work, in place of its result; errors of the items
 */
export async function* inOrder<T, R>(
  items: Items<T>,
  work: (item: T) => Promise<R>,
  most = AT_A_TIME
): AsyncGenerator<R, void, undefined> {
  const begun: Promise<R>[] = []
  for await (const item of items) {
    const result = work(item)
    // An earlier one may fail before it: then nobody asks for this one.
    result.catch(() => undefined)
    if (begun.push(result) >= most) yield await begun.shift()!
  }
  while (begun.length > 0) yield await begun.shift()!
}
