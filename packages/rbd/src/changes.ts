/*
  Changes of images                          src/librbd/operation/

  Each is one operation, or an order of operations that may stop anywhere and leaves no image that loses data.
*/
import { checkOptions } from '@cephwire/internal'
import { RadosError } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { isName, isSize } from './create.js'
import { headerOf, imageError, isErrno, opKinds, readHeader, refuseChange } from './header.js'
import { expectWholeMap, mapOf } from './object-map.js'
import { asOwner } from './owner.js'
import { quiesceModes, whileQuiesced } from './quiesce.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { Header } from './header.js'
import type { Owned } from './owner.js'
import type { QuiesceMode } from './quiesce.js'

/** RBD_PROTECTION_STATUS_PROTECTED */
const PROTECTED = 2

/** An image that is to be changed. */
export interface Changeable {
  readonly rados: Rados
  /** With the namespace. */
  readonly pool: Pool
  /** Where its objects are. */
  readonly data: Pool
  readonly header: Header
}

/**
 * Changes an image that nobody else changes meanwhile, from what its header says then.
 *
 * @param how gets options without the signal: a change that has begun is finished
 */
async function change<T>(
  { rados, pool, header: { id } }: Changeable,
  options: OpOptions,
  how: (header: Header, owned: Owned, options: OpOptions) => Promise<T>
): Promise<T> {
  checkOptions(options, opKinds, 'rbd')
  // The owner of a refused image keeps its lock.
  refuseChange(pool, await readHeader(pool, id, options))
  const locked = async (owned: Owned): Promise<T> => {
    // The last owner may have changed the features.
    const header = await readHeader(pool, id, options)
    refuseChange(pool, header)
    if (header.features.has('object-map')) await owned.lockMap()
    return how(header, owned, { timeout: options.timeout })
  }
  return asOwner({ rados, pool, id }, locked, options)
}

/** @throws RadosError with EINVAL for less than the image has */
export function grow(image: Changeable, size: number, options: OpOptions): Promise<void> {
  const { pool } = image
  return change(image, options, async (header, owned, options) => {
    const { id, features, layout } = header
    // A damaged map would grow into a valid one, which says that no object exists.
    if (features.has('object-map')) await expectWholeMap({ pool, header }, options)
    for (;;) {
      // Somebody may change it who does not care for locks.
      const { version } = await pool.stat(headerOf(id), options)
      const [now] = await cls.ask(pool, headerOf(id), [cls.getSize(cls.HEAD)], options)
      if (!isSize(size) || BigInt(size) < now.size) {
        const why = `An image of ${now.size} bytes does not grow to ${size}`
        throw imageError('EINVAL', pool, headerOf(id), why)
      }
      if (features.has('object-map')) {
        const objects = BigInt(countObjects(layout, size))
        await cls.perform(owned.changeMap(), cls.resizeMap({ objects, state: 0 })).run(options)
      }
      try {
        await cls.perform(owned.changeHeader().assertVersion(version), cls.setSize(BigInt(size))).run(options)
        return
      } catch (error) {
        if (!isErrno(error, 'ERANGE', 'EOVERFLOW')) throw error
      }
    }
  })
}

/** Options of `Image.createSnapshot()`. */
export interface SnapshotOptions extends OpOptions {
  /**
   * Handling of the quiesce hooks of clients that have the image open, such as `rbd-nbd --quiesce`. With `required`, a hook that
   * fails or takes more than 50 s fails the snapshot. `ignore-error` takes the snapshot anyway, and `skip` runs no hooks.
   * Default: `required`.
   */
  readonly quiesce?: QuiesceMode | undefined
}

/** @throws RadosError with EEXIST; with EINVAL for a wrong name; as whileQuiesced() */
export async function createSnapshot(image: Changeable, name: string, given: SnapshotOptions): Promise<void> {
  checkOptions(given, { ...opKinds, quiesce: 'string' }, 'rbd')
  const { quiesce = 'required', ...options } = given
  if (!quiesceModes.includes(quiesce)) throw new RangeError(`Option quiesce must be one of ${quiesceModes.join(', ')}`)
  const { rados, pool } = image
  const { id } = image.header
  if (!isName(name)) {
    const why = 'The name of a snapshot has a letter at least, and no / and no @'
    throw imageError('EINVAL', pool, headerOf(id), why)
  }
  // No file system is frozen for a snapshot that is bound to fail.
  const header = await readHeader(pool, id, options)
  refuseChange(pool, header)
  if (header.snapshots.some(each => each.kind === cls.SnapshotKind.User && each.name === name)) {
    throw imageError('EEXIST', pool, headerOf(id), `Snapshot ${name} already exists`)
  }
  await whileQuiesced({ rados, pool, id }, quiesce, options, assertQuiesced =>
    takeSnapshot(image, name, assertQuiesced, options)
  )
}

function takeSnapshot(image: Changeable, name: string, assertQuiesced: () => void, options: OpOptions): Promise<void> {
  const { pool } = image
  return change(image, options, async ({ id, features }, owned, options) => {
    let snapshot: bigint | undefined
    while (snapshot === undefined) {
      assertQuiesced()
      snapshot = await addSnapshot(image, name, owned, options)
    }
    if (!features.has('object-map')) return
    // A snapshot without a map, or with an old one, is read without it.
    const map = await pool.read(mapOf(id), options)
    await pool.writeFull(mapOf(id, snapshot), map, options)
    if (features.has('fast-diff')) await cls.perform(owned.changeMap(), cls.addSnapshotToMap({})).run(options)
  })
}

/** @returns undefined if somebody was faster with a later number */
async function addSnapshot(
  { rados, data }: Changeable,
  name: string,
  owned: Owned,
  options: OpOptions
): Promise<bigint | undefined> {
  const { signal, timeout } = options
  const { snapid: id } = await rados.mon.pools.createSelfManagedSnapshot(data.id, { signal, timeout })
  try {
    const kind = { kind: cls.SnapshotKind.User }
    await cls.perform(owned.changeHeader(), cls.addSnapshot({ name, id, kind })).run(options)
    return id
  } catch (error) {
    // The number is in use unless an OSD has refused it.
    if (!(error instanceof RadosError && error.constructor === RadosError)) throw error
    await rados.mon.pools.removeSelfManagedSnapshot(data.id, id, { signal, timeout })
    if (isErrno(error, 'ESTALE')) return undefined
    throw error
  }
}

/** @throws RadosError with ENOENT; with EBUSY for one that is protected, ENOSYS without the feature layering */
export function protect(image: Changeable, name: string, options: OpOptions): Promise<void> {
  const { pool } = image
  return change(image, options, async ({ id, features, snapshots }, owned, options) => {
    if (!features.has('layering'))
      throw imageError('ENOSYS', pool, headerOf(id), 'Protection needs the feature layering')
    const found = snapshots.find(each => each.kind === cls.SnapshotKind.User && each.name === name)
    if (found === undefined) {
      throw imageError('ENOENT', pool, headerOf(id), `There is no snapshot ${name}`)
    }
    if (found.protected) throw imageError('EBUSY', pool, headerOf(id), `Snapshot ${name} is protected`)
    const status = cls.setProtection({ snapshot: found.id, status: PROTECTED })
    await cls.perform(owned.changeHeader(), status).run(options)
  })
}
