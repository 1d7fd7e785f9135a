/*
  Operations that modify an image            src/librbd/operation/

  Each is one operation, or an order of operations that may stop anywhere and leaves no image that loses data.
*/
import { isErrno, RadosError } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { imageError } from './errors.js'
import { headerOf, opKinds, readHeader, refuseChange } from './header.js'
import { findSnapshot } from './image-state.js'
import { expectWholeMap, mapOf } from './object-map.js'
import { asOwner } from './exclusive-lock.js'
import { quiesceModes, whileQuiesced } from './quiesce.js'
import type { OpOptions, SnapshotRef } from '@cephwire/rados'
import type { Header } from './header.js'
import type { Owned } from './exclusive-lock.js'
import type { QuiesceMode } from './quiesce.js'
import type { OptionKinds } from '@cephwire/internal'
import type { ImageState } from './image-state.js'

/** RBD_PROTECTION_STATUS_PROTECTED */
const PROTECTED = 2

/** Throws EROFS for the handle of a snapshot, as librbd does. */
function assertHead({ pool, header, view }: ImageState): void {
  if (view.id !== cls.HEAD) throw imageError('EROFS', pool, headerOf(header.id), 'A snapshot is read-only')
}

/**
 * Changes an image that nobody else changes meanwhile, from what its header says then.
 *
 * @param how gets options without the signal: a change that has begun is finished
 */
async function change<T>(
  { rados, pool, header: { id } }: ImageState,
  options: OpOptions,
  how: (header: Header, owned: Owned, options: OpOptions) => Promise<T>
): Promise<T> {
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
export function resize(image: ImageState, size: number, options: OpOptions): Promise<void> {
  assertHead(image)
  const { pool } = image
  return change(image, options, async (header, owned, options) => {
    const { id, features, layout } = header
    // A damaged map would grow into a valid one, which says that no object exists.
    if (features.has('object-map')) await expectWholeMap({ pool, header }, options)
    for (;;) {
      // Somebody may change it who does not care for locks.
      const { version } = await pool.stat(headerOf(id), options)
      const [now] = await cls.ask(pool, headerOf(id), [cls.getSize(cls.HEAD)], options)
      if (BigInt(size) < now.size) {
        const why = `Shrinking is not supported: the image has ${now.size} bytes, more than ${size}`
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

/** Options of `Image#createSnapshot()`. */
export interface CreateSnapshotOptions extends OpOptions {
  /**
   * Handling of the quiesce hooks of clients that have the image open, such as `rbd-nbd --quiesce`. With `required`, a hook that
   * fails or takes more than 50 s fails the snapshot. `ignore-error` takes the snapshot anyway, and `skip` runs no hooks.
   * Default: `required`.
   */
  readonly quiesce?: QuiesceMode | undefined
}

export const snapshotKinds = { ...opKinds, quiesce: quiesceModes } as const satisfies OptionKinds<CreateSnapshotOptions>

/** @throws RadosError with EEXIST; as whileQuiesced() */
export async function createSnapshot(image: ImageState, name: string, given: CreateSnapshotOptions): Promise<void> {
  assertHead(image)
  const { quiesce = 'required', ...options } = given
  const { rados, pool } = image
  const { id } = image.header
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

function takeSnapshot(image: ImageState, name: string, assertQuiesced: () => void, options: OpOptions): Promise<void> {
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
  { rados, data }: ImageState,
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
export function protectSnapshot(image: ImageState, snapshot: SnapshotRef, options: OpOptions): Promise<void> {
  const { pool } = image
  return change(image, options, async (header, owned, options) => {
    const { id, features } = header
    if (!features.has('layering')) {
      throw imageError('ENOSYS', pool, headerOf(id), 'Protection needs the feature layering')
    }
    const found = findSnapshot({ ...image, header }, snapshot)
    const { name, kind } = found
    if (kind !== cls.SnapshotKind.User) {
      throw imageError('EINVAL', pool, headerOf(id), `Snapshot ${name} is not a user snapshot`)
    }
    if (found.protected) throw imageError('EBUSY', pool, headerOf(id), `Snapshot ${name} is protected`)
    const status = cls.setProtection({ snapshot: found.id, status: PROTECTED })
    await cls.perform(owned.changeHeader(), status).run(options)
  })
}
