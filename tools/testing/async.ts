/*
  Waiting for a condition, and catching an error. Unlike `assert.rejects()`, these return the error, for further assertions.
*/
import { setTimeout } from 'node:timers/promises'

/** Options of {@link until}: timeout and polling interval in milliseconds, and a log to append to the error. */
export interface UntilOptions {
  readonly timeout?: number | undefined
  readonly interval?: number
  readonly log?: () => string
}

/** Polls until the condition holds. On timeout, throws an error with `what` and the log. */
export async function until(
  what: string,
  holds: () => boolean | Promise<boolean>,
  options: UntilOptions = {}
): Promise<void> {
  const timeout = options.timeout ?? 180_000
  const deadline = performance.now() + timeout
  while (!(await holds())) {
    if (performance.now() > deadline) {
      throw new Error(`Timed out after ${timeout} ms waiting for: ${what}\n${options.log?.() ?? ''}`)
    }
    await setTimeout(options.interval ?? 20)
  }
}

type Class<E> = abstract new (...args: never[]) => E

/** Returns the error with which a promise rejects. Fails if it resolves, or if the error is no instance of `type`. */
export function rejection(promise: Promise<unknown>): Promise<NodeJS.ErrnoException>
export function rejection<E extends Error>(promise: Promise<unknown>, type: Class<E>): Promise<E>
export function rejection(promise: Promise<unknown>, type?: Class<Error>): Promise<Error> {
  return promise.then(
    () => Promise.reject(new Error('Expected a rejection')),
    (error: unknown) => checked(error, type)
  )
}

/** Returns the error that a function throws. Fails if it returns, or if the error is no instance of `type`. */
export function thrown(run: () => unknown): NodeJS.ErrnoException
export function thrown<E extends Error>(run: () => unknown, type: Class<E>): E
export function thrown(run: () => unknown, type?: Class<Error>): Error {
  try {
    run()
  } catch (error) {
    return checked(error, type)
  }
  throw new Error('Expected an error')
}

function checked<E>(error: unknown, type: Class<E> | undefined): E {
  if (type === undefined || error instanceof type) return error as E
  throw new Error(`Expected an instance of ${type.name}`, { cause: error })
}
