import { Errno } from '@cephwire/codec'
import { compareUtf8 } from '@cephwire/codec/internal'
import { RadosError } from './errors.js'
import * as steps from './steps.js'
import type { ObjectRef } from './errors.js'
import type { IoContext } from './io-context.js'
import type { ListOmapKeysOptions, ListOmapOptions } from './pool-options.js'
import type { Decoded, Encoding } from './steps.js'

/** Yields the entries of an omap, page by page. */
export async function* omapEntries<E extends Encoding>(
  io: IoContext,
  oid: string,
  options: ListOmapOptions<E>
): AsyncGenerator<readonly [key: string, value: Decoded<E>], void, undefined> {
  for (let after = options.after ?? '', more = true; more;) {
    const page = await io.get('listOmap', oid, steps.listOmap<E>({ ...options, after }), options)
    yield* page.values
    more = page.more
    if (more) after = nextCursor(io.refOf(oid), after, [...page.values.keys()].at(-1))
  }
}

/** Yields the keys of an omap, page by page. */
export async function* omapKeys(
  io: IoContext,
  oid: string,
  options: ListOmapKeysOptions
): AsyncGenerator<string, void, undefined> {
  for (let after = options.after ?? '', more = true; more;) {
    const page = await io.get('listOmapKeys', oid, steps.listOmapKeys({ after }), options)
    yield* page.keys
    more = page.more
    if (more) after = nextCursor(io.refOf(oid), after, page.keys.at(-1))
  }
}

/**
 * Returns the key after which the next omap page starts.
 * @throws RadosError with EIO if the listing would not advance
 */
function nextCursor(object: ObjectRef, last: string, key = last): string {
  if (compareUtf8(key, last) > 0) return key
  throw new RadosError(Errno.EIO, object, 'The OSD returned an omap page that does not advance the listing')
}
