/*
  The operations that the lock owner runs for other clients          src/librbd/ImageWatcher.cc
*/
import { SnapshotKind } from '../cls/rbd.js'
import { listedName } from '../core/directory.js'
import { imageError } from '../core/errors.js'
import { bitsOf, headerOid, namesOf } from '../core/header.js'
import { refreshImageCtx } from '../core/image-ctx.js'
import { SnapCreateFlag } from '../lock/owner-requests.js'
import { createSnapshot } from './create-snapshot.js'
import { updateFeatures } from './features.js'
import { flatten } from './flatten.js'
import { updateMetadata } from './metadata.js'
import { rebuildObjectMap } from './object-map-scan.js'
import { removeFoundSnapshot } from './remove.js'
import { renameImage } from './rename.js'
import { resize } from './resize.js'
import { sparsify } from './sparsify.js'
import type { BulkOptions } from '../core/bulk.js'
import type { OpenImage } from '../lock/operation.js'
import type { OwnerRequest } from '../lock/owner-requests.js'

/**
 * Runs the operation that another client has forwarded.
 * @throws RadosError with ENOTSUP, upon which the requester takes the lock and runs it itself; the errors of the operation
 */
export async function executeRequest(image: OpenImage, request: OwnerRequest, bulk: BulkOptions): Promise<unknown> {
  const { rados, pool, header } = image
  const options = { signal: bulk.signal }
  const error = (errno: 'ENOENT' | 'ENOTSUP'): Error =>
    imageError(errno, pool, headerOid(header.id), `Request ${request.type} has failed`)
  switch (request.type) {
    case 'Flatten':
      return flatten(image, bulk)
    case 'Resize':
      return resize(image, Number(request.size), { ...bulk, allowShrink: request.allowShrink })
    case 'Sparsify':
      return sparsify(image, { ...bulk, sparseSize: Number(request.sparseSize) })
    case 'RebuildObjectMap':
      return rebuildObjectMap(image, bulk)
    case 'MetadataUpdate':
      return updateMetadata(image, request.key, request.value && Uint8Array.from(request.value), options)
    case 'UpdateFeatures': {
      const features = [...namesOf(request.features)]
      if (bitsOf(features) !== request.features) throw error('ENOTSUP')
      return updateFeatures(image, features, { ...options, enable: request.enable })
    }
    case 'SnapCreate': {
      const has = (flag: bigint): boolean => (request.flags & flag) !== 0n
      if (request.namespace.kind !== SnapshotKind.User || has(SnapCreateFlag.SkipObjectMap)) throw error('ENOTSUP')
      const mode = has(SnapCreateFlag.IgnoreQuiesceError) ? 'ignore-error' : 'required'
      return createSnapshot(image, request.name, {
        ...options,
        quiesce: has(SnapCreateFlag.SkipQuiesce) ? 'skip' : mode
      })
    }
    case 'SnapRemove': {
      const current = await refreshImageCtx(image, options)
      const found = current.header.snapshots.find(
        ({ name, kind }) => name === request.name && kind === request.namespace.kind
      )
      if (found === undefined) throw error('ENOENT')
      return removeFoundSnapshot(current, found, options)
    }
    case 'Rename': {
      const name = await listedName(pool, header.id, options)
      if (name === undefined) throw error('ENOENT')
      return renameImage(rados, pool, name, request.name, options, image)
    }
  }
}
