/*
  Operations that modify an image            src/librbd/operation/

  Each is a single op, or a sequence of ops that can be interrupted at any point without losing data.
*/
import { isErrno, RadosError } from '@cephwire/rados'
import { countObjects } from '@cephwire/rados/layout'
import * as cls from './cls-rbd.js'
import { imageError } from './errors.js'
import { headerOid, opKinds, readHeader, readSnapshot, checkWritable } from './header.js'
import { findSnapshot } from './image-ctx.js'
import { verifyObjectMap, objectMapOid } from './object-map.js'
import { withExclusiveLock } from './exclusive-lock.js'
import { quiesceModes, whileQuiesced } from './quiesce.js'
import type { OpOptions, SnapshotRef } from '@cephwire/rados'
import type { Header, SnapshotState } from './header.js'
import type { ExclusiveLock } from './exclusive-lock.js'
import type { QuiesceMode } from './quiesce.js'
import type { OptionKinds } from '@cephwire/internal'
import type { ImageCtx } from './image-ctx.js'

/** Protection status of a protected snapshot: RBD_PROTECTION_STATUS_PROTECTED. */
const PROTECTED = 2

/** Throws EROFS if the handle refers to a snapshot, as librbd does. */
function assertHead({ pool, header, view }: ImageCtx): void {
  if (view.id !== cls.HEAD) throw imageError('EROFS', pool, headerOid(header.id), 'A snapshot is read-only')
}

/**
 * Runs a maintenance operation under the exclusive lock, on a header that is read after the lock is acquired.
 *
 * @param operation receives options without the signal, since an operation that has started is always completed
 */
async function runLocked<T>(
  { rados, pool, header: { id } }: ImageCtx,
  options: OpOptions,
  operation: (header: Header, held: ExclusiveLock, options: OpOptions) => Promise<T>
): Promise<T> {
  // Checked before the lock is requested, so that the owner of an unsupported image keeps its lock.
  checkWritable(pool, await readHeader(pool, id, options))
  const locked = async (held: ExclusiveLock): Promise<T> => {
    // The previous lock owner may have changed the features.
    const header = await readHeader(pool, id, options)
    checkWritable(pool, header)
    if (header.features.has('object-map')) await held.lockObjectMap()
    return operation(header, held, { timeout: options.timeout })
  }
  return withExclusiveLock({ rados, pool, id }, locked, options)
}

/**
 * Grows an image and its object map.
 * @throws RadosError with EINVAL if `size` is less than the current size
 */
export function resize(image: ImageCtx, size: number, options: OpOptions): Promise<void> {
  assertHead(image)
  const { pool } = image
  return runLocked(image, options, async (header, held, options) => {
    const { id, features, layout } = header
    // Resizing a damaged map would produce a valid map in which no object exists.
    if (features.has('object-map')) await verifyObjectMap({ pool, header }, options)
    for (;;) {
      // The version guard protects against clients that modify the header without the lock.
      const { version } = await pool.stat(headerOid(id), options)
      const [now] = await cls.read(pool, headerOid(id), [cls.getSize(cls.HEAD)], options)
      if (BigInt(size) < now.size) {
        const why = `Shrinking is not supported: the image has ${now.size} bytes, more than ${size}`
        throw imageError('EINVAL', pool, headerOid(id), why)
      }
      if (features.has('object-map')) {
        const objects = BigInt(countObjects(layout, size))
        await cls.addUpdates(held.objectMapOp(), cls.resizeMap({ objects, state: 0 })).run(options)
      }
      try {
        await cls.addUpdates(held.headerOp().assertVersion(version), cls.setSize(BigInt(size))).run(options)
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

/**
 * Creates a user snapshot while the watchers of the image are quiesced, and returns it.
 *
 * @throws RadosError with EEXIST; the errors of `whileQuiesced()`
 */
export async function createSnapshot(
  image: ImageCtx,
  name: string,
  given: CreateSnapshotOptions
): Promise<SnapshotState> {
  assertHead(image)
  const { quiesce = 'required', ...options } = given
  const { rados, pool } = image
  const { id } = image.header
  // Checked first, so that no file system is frozen for a snapshot that would fail.
  const header = await readHeader(pool, id, options)
  checkWritable(pool, header)
  if (header.snapshots.some(each => each.kind === cls.SnapshotKind.User && each.name === name)) {
    throw imageError('EEXIST', pool, headerOid(id), `Snapshot ${name} already exists`)
  }
  return whileQuiesced({ rados, pool, id }, quiesce, options, assertQuiesced =>
    takeSnapshot(image, name, assertQuiesced, options)
  )
}

function takeSnapshot(
  image: ImageCtx,
  name: string,
  assertQuiesced: () => void,
  options: OpOptions
): Promise<SnapshotState> {
  const { pool } = image
  return runLocked(image, options, async ({ id, features }, held, options) => {
    let snapshot: bigint | undefined
    while (snapshot === undefined) {
      assertQuiesced()
      snapshot = await addSnapshot(image, name, held, options)
    }
    if (features.has('object-map')) {
      // If this is interrupted, the snapshot has no valid map, and is read without one.
      const map = await pool.read(objectMapOid(id), options)
      await pool.writeFull(objectMapOid(id, snapshot), map, options)
      if (features.has('fast-diff')) await cls.addUpdates(held.objectMapOp(), cls.addSnapshotToMap({})).run(options)
    }
    return readSnapshot(pool, headerOid(id), snapshot, options)
  })
}

/**
 * Allocates a self-managed snapshot ID, and adds the snapshot to the header.
 *
 * @returns the ID; undefined if another client has added a higher ID first (ESTALE), so the caller must retry
 */
async function addSnapshot(
  { rados, data }: ImageCtx,
  name: string,
  held: ExclusiveLock,
  options: OpOptions
): Promise<bigint | undefined> {
  const { signal, timeout } = options
  const { snapid: id } = await rados.mon.pools.createSelfManagedSnapshot(data.id, { signal, timeout })
  try {
    const kind = { kind: cls.SnapshotKind.User }
    await cls.addUpdates(held.headerOp(), cls.addSnapshot({ name, id, kind })).run(options)
    return id
  } catch (error) {
    // Release the ID only if the OSD has rejected the op. After any other error, the snapshot may exist.
    if (!(error instanceof RadosError && error.constructor === RadosError)) throw error
    await rados.mon.pools.removeSelfManagedSnapshot(data.id, id, { signal, timeout })
    if (isErrno(error, 'ESTALE')) return undefined
    throw error
  }
}

/**
 * Protects a user snapshot from removal.
 * @throws RadosError with ENOENT; with EBUSY if it is already protected; with ENOSYS without the feature layering
 */
export function protectSnapshot(image: ImageCtx, snapshot: SnapshotRef, options: OpOptions): Promise<void> {
  const { pool } = image
  return runLocked(image, options, async (header, held, options) => {
    const { id, features } = header
    if (!features.has('layering')) {
      throw imageError('ENOSYS', pool, headerOid(id), 'Protection needs the feature layering')
    }
    const found = findSnapshot({ ...image, header }, snapshot)
    const { name, kind } = found
    if (kind !== cls.SnapshotKind.User) {
      throw imageError('EINVAL', pool, headerOid(id), `Snapshot ${name} is not a user snapshot`)
    }
    if (found.protected) throw imageError('EBUSY', pool, headerOid(id), `Snapshot ${name} is protected`)
    const status = cls.setProtection({ snapshot: found.id, status: PROTECTED })
    await cls.addUpdates(held.headerOp(), status).run(options)
  })
}
