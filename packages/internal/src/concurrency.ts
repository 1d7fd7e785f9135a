type Items<T> = AsyncIterable<T> | Iterable<T>

/** Default number of tasks in flight, enough to keep a few OSDs busy. */
const DEFAULT_CONCURRENCY = 16

/**
 * Runs a task for each item, at most `concurrency` at a time. After an error it starts no more tasks and waits for those in flight.
 *
 * @returns the number of items
 * @throws the first error of a task or of the iterable
 */
export async function forEachConcurrent<T>(
  items: Items<T>,
  task: (item: T) => Promise<unknown>,
  concurrency = DEFAULT_CONCURRENCY
): Promise<number> {
  const errors: unknown[] = []
  let running = 0
  let count = 0
  // Promise.race() over the running tasks would add a callback to each of them for every item.
  let wake: (() => void) | undefined
  const taskEnded = (): Promise<void> => new Promise(resolve => (wake = resolve))
  const onEnd = (): void => {
    running--
    wake?.()
  }
  try {
    for await (const item of items) {
      if (running >= concurrency) await taskEnded()
      if (errors.length > 0) break
      task(item).then(onEnd, (error: unknown) => {
        errors.push(error)
        onEnd()
      })
      running++
      count++
    }
  } catch (error) {
    errors.push(error)
  }
  while (running > 0) await taskEnded()
  if (errors.length > 0) throw errors[0]
  return count
}

/**
 * Runs a task for each item, at most `concurrency` at a time, and yields the results in the order of the items. A slow consumer
 * applies backpressure: no task starts while results are unread.
 *
 * @param concurrency the limit, or a function that returns the current limit
 * @throws the error of a task, in place of its result; errors of the iterable
 */
export async function* mapConcurrent<T, R>(
  items: Items<T>,
  task: (item: T) => Promise<R>,
  concurrency: number | (() => number) = DEFAULT_CONCURRENCY
): AsyncGenerator<R, void, undefined> {
  const inFlight: Promise<R>[] = []
  const limit = typeof concurrency === 'number' ? () => concurrency : concurrency
  for await (const item of items) {
    const result = task(item)
    // If an earlier task fails first, this result is never read.
    result.catch(() => undefined)
    inFlight.push(result)
    while (inFlight.length >= limit()) yield await inFlight.shift()!
  }
  while (inFlight.length > 0) yield await inFlight.shift()!
}

/** Waits until all promises have settled, then throws the first error, if any. */
export async function settleAll(all: Iterable<Promise<unknown>>): Promise<void> {
  for (const result of await Promise.allSettled(all)) if (result.status === 'rejected') throw result.reason
}
