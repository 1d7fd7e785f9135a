/** Does the work for each item, for `most` at a time, and gives the results in the order of the items. */
export async function* inOrder<T, R>(
  items: AsyncIterable<T> | Iterable<T>,
  work: (item: T) => Promise<R>,
  most: number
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
