import { compareUtf8 } from '@cephwire/codec'
import { errnoNumber } from '@cephwire/mon-client'
import { RadosError } from './errors.js'
import * as steps from './steps.js'
import type { ObjectPlace } from './errors.js'
import type { Step } from './steps.js'

/** Runs a read op of one step on the object. */
type Ask = <T>(step: Step<T>) => Promise<T>

/** Yields the entries of an omap, page by page. */
export async function* omapEntries(
  place: ObjectPlace,
  ask: Ask,
  after: string,
  prefix: string
): AsyncGenerator<readonly [key: string, value: Uint8Array], void, undefined> {
  for (let last = after, more = true; more;) {
    const page = await ask(steps.getOmap(last, prefix, steps.OMAP_PAGE))
    yield* page.values
    more = page.more
    if (more) last = nextCursor(place, last, [...page.values.keys()].at(-1))
  }
}

/** Yields the keys of an omap, page by page. */
export async function* omapKeys(place: ObjectPlace, ask: Ask): AsyncGenerator<string, void, undefined> {
  for (let last = '', more = true; more;) {
    const page = await ask(steps.getOmapKeys(last, steps.OMAP_PAGE))
    yield* page.keys
    more = page.more
    if (more) last = nextCursor(place, last, page.keys.at(-1))
  }
}

/** Returns the key after which the next page begins. @throws RadosError if the listing would not advance */
function nextCursor(place: ObjectPlace, last: string, key = last): string {
  if (compareUtf8(key, last) > 0) return key
  throw new RadosError(errnoNumber('EIO')!, place, 'An OSD does not say where the omap goes on')
}
