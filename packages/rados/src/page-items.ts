/**
 * Yields the items of pages.
 *
 * Resuming an async generator costs more than decoding an entry of a listing. So `next()` takes an item of the current page
 * directly, unless an earlier call is pending or the signal is aborted.
 *
 * @param touch called whenever the caller asks for a further item
 */
export function pageItems<T>(
  pages: AsyncIterable<readonly T[]>,
  touch: () => void,
  signal: AbortSignal | undefined
): AsyncGenerator<T, void, undefined> {
  let page: readonly T[] = []
  let index = 0
  let pendingCalls = 0

  async function* generate(): AsyncGenerator<T, void, undefined> {
    try {
      for await (page of pages) {
        for (index = 0; index < page.length;) {
          yield page[index++]!
          signal?.throwIfAborted()
          touch()
        }
      }
    } finally {
      page = []
    }
  }

  const items = generate()
  const counted =
    <A>(method: (argument: A) => Promise<IteratorResult<T, void>>) =>
    async (argument: A): Promise<IteratorResult<T, void>> => {
      pendingCalls++
      try {
        return await method(argument)
      } finally {
        pendingCalls--
      }
    }
  const resume = counted<undefined>(items.next.bind(items))
  items.return = counted(items.return.bind(items))
  items.throw = counted(items.throw.bind(items))
  items.next = () => {
    if (pendingCalls > 0 || index >= page.length || signal?.aborted === true) return resume(undefined)
    touch()
    return Promise.resolve({ value: page[index++]!, done: false })
  }
  return items
}
