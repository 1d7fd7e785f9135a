/*
  Methods of Image: diffs, exports and imports
*/
import { checkOptions } from '@cephwire/internal'
import { checkDiffOptions, diffKinds, diffSince } from './diff-iterate.js'
import { checkExportOptions, exportDiff, exportDiffKinds, exportImage, exportKinds } from './export.js'
import { opKinds } from './header.js'
import { ImageAdmin } from './image-admin.js'
import { handleOf } from './image-base.js'
import { findSnapshot, imageAt } from './image-ctx.js'
import { streamKinds } from './image-types.js'
import { destinationKinds, parseDestination, writeTo } from './output.js'
import type { Readable } from 'node:stream'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { DiffExtent, DiffOptions } from './diff-iterate.js'
import type { ExportDiffOptions, ExportOptions } from './export.js'
import type { ImageCtx } from './image-ctx.js'
import type { StreamOptions } from './image-types.js'
import type { Destination, DestinationOptions, Exported } from './output.js'

/** Methods of an `Image`: diffs, exports and imports. */
export abstract class ImageTransfer extends ImageAdmin {
  /** Iterates over the allocated extents in ascending order, including those of a clone's parents. All other bytes are zeros. */
  listExtents(options: OpOptions = {}): AsyncGenerator<Extent, void, undefined> {
    checkOptions(options, opKinds, 'image.listExtents')
    return handleOf(this).iterate('listExtents', options, async function* (state) {
      for await (const { offset, length, exists } of diffSince(imageAt(state), 0n, options)) {
        if (exists) yield { offset, length }
      }
    })
  }

  /**
   * Iterates over the extents that changed since an earlier snapshot, in ascending order. Implements `rbd_diff_iterate2()`.
   *
   * @throws RadosError with ENOENT if `from` does not exist; with EINVAL if it is newer than this snapshot
   */
  diff(options: DiffOptions = {}): AsyncGenerator<DiffExtent, void, undefined> {
    checkDiffOptions(options, diffKinds, 'image.diff')
    const { from, ...rest } = options
    return handleOf(this).iterate('diff', options, state =>
      diffSince(imageAt(state), from === undefined ? 0n : findSnapshot(state, from).id, rest)
    )
  }

  /** Returns a stream of the image in the format of `rbd export`. */
  export(options: ExportOptions & StreamOptions = {}): Readable {
    checkExportOptions(options, { ...exportKinds, ...streamKinds }, 'image.export')
    return handleOf(this).stream('export', options, (state, op) => exportImage(imageAt(state), op))
  }

  /**
   * Exports the image to a new sparse file or to a callback, in the format of `rbd export`. The file is written under a
   * temporary name until it is complete and synced; a failed export leaves no file.
   *
   * @param destination a path, a `file:` URL, or a function that receives the chunks
   * @throws errors of the file system, such as EEXIST, and errors of the callback
   */
  async exportTo(destination: Destination, options: ExportOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportTo')
    checkExportOptions(options, { ...exportKinds, ...destinationKinds }, 'image.exportTo')
    const { reuseChunks, ...rest } = options
    await handleOf(this).call('exportTo', state =>
      writeTo(target, exportImage(imageAt(state), rest), { signal: rest.signal, reuseChunks })
    )
  }

  /** Returns a stream of the changes since a snapshot, in the format of `rbd export-diff` and `rbd import-diff`. */
  exportDiff(options: ExportDiffOptions & StreamOptions = {}): Readable {
    checkDiffOptions(options, { ...exportDiffKinds, ...streamKinds }, 'image.exportDiff')
    return handleOf(this).stream('exportDiff', options, diffOf)
  }

  /**
   * Exports the changes since a snapshot to a new file or to a callback, in the format of `rbd export-diff`. See {@link
   * Image.exportTo}.
   */
  async exportDiffTo(destination: Destination, options: ExportDiffOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportDiffTo')
    checkDiffOptions(options, { ...exportDiffKinds, ...destinationKinds }, 'image.exportDiffTo')
    const { reuseChunks, ...rest } = options
    await handleOf(this).call('exportDiffTo', state =>
      writeTo(target, diffOf(state, rest), { signal: rest.signal, reuseChunks })
    )
  }
}

const diffOf = (state: ImageCtx, { from, ...options }: ExportDiffOptions): Exported =>
  exportDiff(imageAt(state), from === undefined ? undefined : findSnapshot(state, from), options)
