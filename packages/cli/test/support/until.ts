/** Polls a condition until it is true, and rejects after `timeout` milliseconds. */
export async function until(what: string, isTrue: () => boolean, timeout = 60_000): Promise<void> {
  const end = Date.now() + timeout
  while (!isTrue()) {
    if (Date.now() > end) throw new Error(`Waited ${timeout} ms for ${what}`)
    await new Promise(resolve => setTimeout(resolve, 20))
  }
}
