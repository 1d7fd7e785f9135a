import { setTimeout } from 'node:timers/promises'

/** Options of {@link until}: timeout and polling interval in milliseconds, and a log to append to the error. */
export interface UntilOptions {
  readonly timeout?: number | undefined
  readonly interval?: number
  readonly log?: () => string
}

/** Polls until the condition holds. On timeout, throws an error with `what` and the log. */
export async function until(what: string, holds: () => Promise<boolean>, options: UntilOptions = {}): Promise<void> {
  const timeout = options.timeout ?? 180_000
  const deadline = performance.now() + timeout
  while (!(await holds())) {
    if (performance.now() > deadline) {
      throw new Error(`Timed out after ${timeout} ms waiting for: ${what}\n${options.log?.() ?? ''}`)
    }
    await setTimeout(options.interval ?? 50)
  }
}
