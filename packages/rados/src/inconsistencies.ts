import { seedIn } from './list.js'
import type { IoContext } from './io-context.js'
import type { OpOptions } from './pool-options.js'
import type { Inconsistencies, ScrubbedObject, ScrubCursor, Step } from './steps.js'

/** Maximum number of objects in a reply. */
const PAGE = 256

/** Reads all scrub errors of one kind from a PG. @throws TypeError or RangeError for an invalid `pg` */
export function listInconsistencies<T extends ScrubbedObject>(
  pool: IoContext,
  operation: string,
  pg: string,
  step: (cursor: ScrubCursor) => Step<Inconsistencies<T>>,
  options: OpOptions | undefined
): Promise<Inconsistencies<T>> {
  const locator = { pool: pool.id, key: '', nspace: '', hash: BigInt(seedIn(pool.id, pg)) }
  return pool.keepOpen(io => inconsistencies(cursor => io.getOfPg(operation, locator, step(cursor), options)))
}

/** Joins all pages. Each begins after the last object of the previous page. */
export async function inconsistencies<T extends ScrubbedObject>(
  readPage: (cursor: ScrubCursor) => Promise<Inconsistencies<T>>
): Promise<Inconsistencies<T>> {
  const items: T[] = []
  for (let epoch = 0; ;) {
    const page = await readPage({ epoch, after: items.at(-1), limit: PAGE })
    items.push(...page.items)
    epoch = page.epoch
    if (page.items.length < PAGE) return { epoch, items }
  }
}
