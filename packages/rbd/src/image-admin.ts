/*
  Methods of Image: metadata, features, advisory locks and object maps
*/
import { fromBytes, invalidValue, readEncodingOptions, readOptions } from '@cephwire/internal'
import { toBytes } from '@cephwire/codec'
import { bulkKinds, readBulkOptions } from './core/bulk.js'
import { headerOid, opKinds, readMetadata } from './core/header.js'
import { encodingKinds } from './core/image-types.js'
import { handleOf } from './image-base.js'
import { ImageSnapshots } from './image-snapshots.js'
import { LOCK_NAME } from './lock/managed-lock.js'
import { breakLock, breakLockKinds, imageLockKinds, lock } from './operations/advisory-locks.js'
import { checkFeatureNames, updateFeatures } from './operations/features.js'
import { infoOf } from './operations/info.js'
import { getMetadata, removeMetadata, setMetadata } from './operations/metadata.js'
import { checkObjectMap, rebuildObjectMap } from './operations/object-map-scan.js'
import { listAllSnapshots } from './operations/snapshot-namespaces.js'
import type {
  BytesLike,
  Decoded,
  Encoding,
  EncodingName,
  ListedWatcher,
  Locker,
  LockInfo,
  OpOptions
} from '@cephwire/rados'
import type { BulkOptions } from './core/bulk.js'
import type { Feature } from './core/header.js'
import type { ListMetadataOptions } from './core/image-types.js'
import type { BreakLockOptions, ImageLockOptions } from './operations/advisory-locks.js'
import type { ImageInfo } from './operations/info.js'
import type { NamespacedSnapshot } from './operations/snapshot-namespaces.js'

/** Throws a TypeError unless the value is a non-empty string. */
function checkText(value: unknown, what: string, method: string): void {
  if (typeof value !== 'string' || value === '') throw invalidValue(`${method}(): expected ${what} that is not empty`)
}

/** Base class of `Image` with the methods for metadata, features, advisory locks and object maps. */
export abstract class ImageAdmin extends ImageSnapshots {
  /** Returns all image metadata as a key-value map, like `rbd image-meta list`. Implements `rbd_metadata_list()`. */
  async listMetadata<E extends Encoding = undefined>(
    options: ListMetadataOptions<E> | EncodingName<E> = {}
  ): Promise<ReadonlyMap<string, Decoded<E>>> {
    const { encoding, ...op } = readEncodingOptions<ListMetadataOptions<E>>(
      options,
      encodingKinds,
      'image.listMetadata'
    )
    return handleOf(this).call('listMetadata', async ({ pool }) => {
      const entries = await readMetadata(pool, this.id, op)
      return new Map(entries.map(([key, value]) => [key, fromBytes(value, encoding) as Decoded<E>]))
    })
  }

  /**
   * Returns the value of a metadata key. Implements `rbd_metadata_get()`.
   *
   * @throws RadosError with ENOENT
   */
  async getMetadata<E extends Encoding = undefined>(
    key: string,
    options: ListMetadataOptions<E> | EncodingName<E> = {}
  ): Promise<Decoded<E>> {
    checkText(key, 'a key', 'image.getMetadata')
    const { encoding, ...op } = readEncodingOptions<ListMetadataOptions<E>>(options, encodingKinds, 'image.getMetadata')
    return handleOf(this).call(
      'getMetadata',
      async state => fromBytes(await getMetadata(state, key, op), encoding) as Decoded<E>
    )
  }

  /**
   * Sets the value of a metadata key. A key such as `conf_rbd_cache` overrides a configuration option for this image.
   * Implements `rbd_metadata_set()`.
   *
   * @throws RadosError with EINVAL for an unknown option or an invalid option value; with EROFS on a snapshot
   */
  async setMetadata(key: string, value: BytesLike, options: OpOptions = {}): Promise<void> {
    checkText(key, 'a key', 'image.setMetadata')
    const bytes = Uint8Array.from(toBytes(value))
    options = readOptions(options, opKinds, 'image.setMetadata')
    await handleOf(this).call('setMetadata', state => setMetadata(state, key, bytes, options))
  }

  /**
   * Removes a metadata key. Implements `rbd_metadata_remove()`.
   *
   * @throws RadosError with ENOENT; with EROFS on a snapshot
   */
  async removeMetadata(key: string, options: OpOptions = {}): Promise<void> {
    checkText(key, 'a key', 'image.removeMetadata')
    options = readOptions(options, opKinds, 'image.removeMetadata')
    await handleOf(this).call('removeMetadata', state => removeMetadata(state, key, options))
  }

  /**
   * Enables `exclusive-lock`, or `object-map` together with `fast-diff`. New object maps are invalid until
   * `rebuildObjectMap()` is called on the image and on each snapshot. Implements `rbd_update_features()`.
   *
   * @throws RadosError with EINVAL if a feature is already enabled, is immutable, or requires `exclusive-lock` while
   *   that is disabled; with ENOTSUP for `journaling`
   */
  async enableFeatures(features: readonly Feature[], options: OpOptions = {}): Promise<void> {
    checkFeatureNames(features, 'image.enableFeatures')
    options = readOptions(options, opKinds, 'image.enableFeatures')
    await handleOf(this).modify('enableFeatures', options, state =>
      updateFeatures(state, features, { ...options, enable: true })
    )
  }

  /**
   * Disables `exclusive-lock`, `object-map` together with `fast-diff`, or `deep-flatten`. `deep-flatten` cannot be
   * re-enabled. Implements `rbd_update_features()`.
   *
   * @throws RadosError with EINVAL if a feature is already disabled, is immutable, or is required by another feature
   */
  async disableFeatures(features: readonly Feature[], options: OpOptions = {}): Promise<void> {
    checkFeatureNames(features, 'image.disableFeatures')
    options = readOptions(options, opKinds, 'image.disableFeatures')
    await handleOf(this).modify('disableFeatures', options, state =>
      updateFeatures(state, features, { ...options, enable: false })
    )
  }

  /**
   * Verifies the object map of the image or snapshot against the data objects, and flags it as invalid if they
   * disagree. Sends one op per object, and blocks writes to the image while it runs. Counterpart of `rbd object-map
   * check`.
   *
   * @returns whether the map is valid
   * @throws RadosError with EINVAL if the `object-map` feature is not enabled
   */
  async checkObjectMap(options: BulkOptions = {}): Promise<boolean> {
    options = readBulkOptions(options, bulkKinds, 'image.checkObjectMap')
    return handleOf(this).call('checkObjectMap', state => checkObjectMap(state, options))
  }

  /**
   * Rebuilds the object map of the image or snapshot and marks it valid. Sends one op per object. Implements
   * `rbd_rebuild_object_map()`.
   *
   * @throws RadosError with EINVAL if the `object-map` feature is not enabled
   */
  async rebuildObjectMap(options: BulkOptions = {}): Promise<void> {
    options = readBulkOptions(options, bulkKinds, 'image.rebuildObjectMap')
    await handleOf(this).call('rebuildObjectMap', state => rebuildObjectMap(state, options))
  }

  /** Returns the holders of advisory locks, or the owner of the exclusive lock. Implements `rbd_list_lockers()`. */
  async listLockers(options: OpOptions = {}): Promise<LockInfo> {
    options = readOptions(options, opKinds, 'image.listLockers')
    return handleOf(this).call('listLockers', ({ pool }) => pool.listLockers(headerOid(this.id), LOCK_NAME, options))
  }

  /**
   * Acquires an advisory lock, which outlives this client. If the `exclusive-lock` feature is enabled, all
   * modifications, including this client's, fail with EROFS while the advisory lock is held. Implements
   * `rbd_lock_exclusive()` and `rbd_lock_shared()`.
   *
   * @param cookie identifies the lock within this client, like the lock ID in `rbd lock add`
   * @throws RadosError with EBUSY if the image is locked; with EEXIST if this client already holds this lock
   */
  async lock(cookie: string, options: ImageLockOptions = {}): Promise<void> {
    checkText(cookie, 'a cookie', 'image.lock')
    options = readOptions(options, imageLockKinds, 'image.lock')
    await handleOf(this).call('lock', state => lock(state, cookie, options))
  }

  /**
   * Releases an advisory lock held by this client. Implements `rbd_unlock()`.
   *
   * @throws RadosError with ENOENT if this client does not hold the lock
   */
  async unlock(cookie: string, options: OpOptions = {}): Promise<void> {
    checkText(cookie, 'a cookie', 'image.unlock')
    options = readOptions(options, opKinds, 'image.unlock')
    await handleOf(this).call('unlock', state =>
      breakLock(state, { client: state.rados.mon.globalId, cookie }, { ...options, blocklist: false })
    )
  }

  /**
   * Blocklists the holder of a lock, then breaks the lock. Blocklisting fences all I/O from that client, for one hour
   * by default. This client never blocklists itself. Implements `rbd_break_lock()`.
   *
   * @param locker an entry returned by `listLockers()`
   * @throws RadosError with ENOENT if there is no such lock
   */
  async breakLock(locker: Pick<Locker, 'client' | 'cookie'>, options: BreakLockOptions = {}): Promise<void> {
    const { client, cookie }: Partial<Locker> = { ...locker }
    if (typeof client !== 'bigint' || typeof cookie !== 'string') {
      throw invalidValue(`image.breakLock(): expected a locker as { client, cookie }`)
    }
    options = readOptions(options, breakLockKinds, 'image.breakLock')
    await handleOf(this).call('breakLock', state => breakLock(state, { client, cookie }, options))
  }

  /**
   * Returns the snapshots in all snapshot namespaces, oldest first, like `rbd snap ls --all`. The `snapshots` property
   * lists only user snapshots.
   */
  async listAllSnapshots(options: OpOptions = {}): Promise<readonly NamespacedSnapshot[]> {
    options = readOptions(options, opKinds, 'image.listAllSnapshots')
    return handleOf(this).call('listAllSnapshots', state => listAllSnapshots(state, options))
  }

  /**
   * Returns the `rbd info` fields that are not exposed as `Image` properties: timestamps, flags, group and mirroring.
   */
  async getInfo(options: OpOptions = {}): Promise<ImageInfo> {
    options = readOptions(options, opKinds, 'image.getInfo')
    return handleOf(this).call('getInfo', state => infoOf(state, options))
  }

  /** Returns the clients that have the image open, as `rbd status` does. Implements `rbd_watchers_list()`. */
  async listWatchers(options: OpOptions = {}): Promise<readonly ListedWatcher[]> {
    options = readOptions(options, opKinds, 'image.listWatchers')
    return handleOf(this).call('listWatchers', ({ pool }) => pool.listWatchers(headerOid(this.id), options))
  }
}
