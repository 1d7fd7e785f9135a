/*
  Methods of Image: metadata, features, advisory locks and object maps
*/
import { checkOptions, fromBytes } from '@cephwire/internal'
import { headerOid, opKinds, readMetadata } from './header.js'
import { handleOf } from './image-base.js'
import { ImageSnapshots } from './image-snapshots.js'
import { checkEncodingOptions, encodingKinds } from './image-types.js'
import { infoOf } from './info.js'
import type { Decoded, Encoding, EncodingName, ListedWatcher, OpOptions } from '@cephwire/rados'
import type { ListMetadataOptions } from './image-types.js'
import type { ImageInfo } from './info.js'

/** Methods of an `Image`: metadata, features, advisory locks and object maps. */
export abstract class ImageAdmin extends ImageSnapshots {
  /** Returns the image metadata by key, as `rbd image-meta list` does. Implements `rbd_metadata_list()`. */
  async listMetadata<E extends Encoding = undefined>(
    options: ListMetadataOptions<E> | EncodingName<E> = {}
  ): Promise<ReadonlyMap<string, Decoded<E>>> {
    const { encoding, ...op } = checkEncodingOptions<ListMetadataOptions<E>>(
      options,
      encodingKinds,
      'image.listMetadata'
    )
    return handleOf(this).call('listMetadata', async ({ pool }) => {
      const entries = await readMetadata(pool, this.id, op)
      return new Map(entries.map(([key, value]) => [key, fromBytes(value, encoding) as Decoded<E>]))
    })
  }

  /** Returns the fields of `rbd info` that are not properties: timestamps, flags, group and mirroring. */
  async getInfo(options: OpOptions = {}): Promise<ImageInfo> {
    checkOptions(options, opKinds, 'image.getInfo')
    return handleOf(this).call('getInfo', state => infoOf(state, options))
  }

  /** Returns the clients that have the image open, as `rbd status` does. Implements `rbd_watchers_list()`. */
  async listWatchers(options: OpOptions = {}): Promise<readonly ListedWatcher[]> {
    checkOptions(options, opKinds, 'image.listWatchers')
    return handleOf(this).call('listWatchers', ({ pool }) => pool.listWatchers(headerOid(this.id), options))
  }
}
