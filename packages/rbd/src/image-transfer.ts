/*
  Methods of Image: diffs, exports and imports
*/
import { readOptions } from '@cephwire/internal'
import { readBulkOptions } from './core/bulk.js'
import { findSnapshot, imageAt } from './core/image-ctx.js'
import { streamKinds } from './core/image-types.js'
import { diffKinds, diffSince, listExtentsKinds, readDiffOptions } from './diff/diff-iterate.js'
import { ImageAdmin } from './image-admin.js'
import { handleOf } from './image-base.js'
import {
  exportDiff,
  exportDiffKinds,
  exportImage,
  exportKinds,
  readExportOptions,
  streamContent
} from './transfer/export.js'
import { importDiff, importDiffKinds } from './transfer/import-diff.js'
import { checkSource, withInput } from './transfer/input.js'
import { copiesOf, destinationKinds, parseDestination, writeTo } from './transfer/output.js'
import { checkSparseSize } from './transfer/sparse-writer.js'
import type { Readable } from 'node:stream'
import type { Extent } from '@cephwire/rados/layout'
import type { ImageCtx } from './core/image-ctx.js'
import type { StreamOptions } from './core/image-types.js'
import type { DiffExtent, DiffOptions, ListExtentsOptions } from './diff/diff-iterate.js'
import type { ExportDiffOptions, ExportOptions } from './transfer/export.js'
import type { ImportDiffOptions } from './transfer/import-diff.js'
import type { Source } from './transfer/input.js'
import type { Destination, DestinationOptions, Exported } from './transfer/output.js'

/** Base class of `Image` with the methods that compute diffs, export images and import diffs. */
export abstract class ImageTransfer extends ImageAdmin {
  /**
   * Iterates over the allocated extents in ascending order, including those inherited from a clone's parents. All other
   * bytes read as zeros. If object maps are available, only existing objects are queried.
   */
  listExtents(options: ListExtentsOptions = {}): AsyncGenerator<Extent, void, undefined> {
    options = readOptions(options, listExtentsKinds, 'image.listExtents')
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
    options = readDiffOptions(options, diffKinds, 'image.diff')
    const { from, ...rest } = options
    return handleOf(this).iterate('diff', options, state =>
      diffSince(imageAt(state), from === undefined ? 0n : findSnapshot(state, from).id, rest)
    )
  }

  /** Returns a stream of the image in the format of `rbd export`. */
  export(options: ExportOptions & StreamOptions = {}): Readable {
    options = readExportOptions(options, { ...exportKinds, ...streamKinds }, 'image.export')
    const { highWaterMark } = options
    return handleOf(this).stream('export', options, (state, { format = 1, ...op }) =>
      format === 1
        ? streamContent(imageAt(state), op, { offset: 0, length: state.view.size }, highWaterMark)
        : copiesOf(exportOf(this, state, { ...op, format }), highWaterMark)
    )
  }

  /**
   * Exports the image to a new sparse file or to a callback, in the format of `rbd export`. The file is written under a
   * temporary name until it is complete and synced; a failed export leaves no file.
   *
   * @param destination a path, a `file:` URL, or a function that receives the chunks
   * @throws any error from the callback or the file system, such as EEXIST
   */
  async exportTo(destination: Destination, options: ExportOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportTo')
    options = readExportOptions(options, { ...exportKinds, ...destinationKinds }, 'image.exportTo')
    const { reuseChunks, ...rest } = options
    await handleOf(this).call('exportTo', async state => {
      const exported = exportOf(this, await handleOf(this).current(state, rest), rest)
      await writeTo(target, exported, { signal: rest.signal, reuseChunks })
    })
  }

  /** Returns a stream of the changes since a snapshot, in the format of `rbd export-diff` and `rbd import-diff`. */
  exportDiff(options: ExportDiffOptions & StreamOptions = {}): Readable {
    options = readDiffOptions(options, { ...exportDiffKinds, ...streamKinds }, 'image.exportDiff')
    return handleOf(this).stream('exportDiff', options, (state, op) =>
      copiesOf(diffOf(state, op), options.highWaterMark)
    )
  }

  /**
   * Exports the changes since a snapshot to a new file or to a callback, in the format of `rbd export-diff`. See {@link
   * Image.exportTo}.
   */
  async exportDiffTo(destination: Destination, options: ExportDiffOptions & DestinationOptions = {}): Promise<void> {
    const target = parseDestination(destination, 'image.exportDiffTo')
    options = readDiffOptions(options, { ...exportDiffKinds, ...destinationKinds }, 'image.exportDiffTo')
    const { reuseChunks, ...rest } = options
    await handleOf(this).call('exportDiffTo', async state => {
      const exported = diffOf(await handleOf(this).current(state, rest), rest)
      await writeTo(target, exported, { signal: rest.signal, reuseChunks })
    })
  }

  /**
   * Applies a diff produced by `exportDiff()` or `rbd export-diff` to HEAD: resizes the image, writes the changes, and
   * creates the diff's end snapshot, if any. Counterpart of `rbd import-diff`. The image does not have to be opened
   * with `writable`.
   *
   * A failed import creates no snapshot, but may leave the diff partially applied. Import the same diff again to
   * finish. If the source is a stream, it is destroyed afterwards.
   *
   * @throws RadosError with EINVAL if the start snapshot does not exist; with EEXIST if the end snapshot exists; with
   *   ESTALE, before anything is written, if HEAD has changed since the start snapshot and `force` is not set; with
   *   EBADMSG for a truncated stream; with EINVAL for a corrupt one; with EROFS on a snapshot
   * @throws any error from the file system or the source
   */
  async importDiff(source: Source, options: ImportDiffOptions = {}): Promise<void> {
    checkSource(source, 'image.importDiff')
    options = readBulkOptions(options, importDiffKinds, 'image.importDiff')
    checkSparseSize(options, 'image.importDiff')
    await handleOf(this).modify('importDiff', options, state =>
      withInput(source, options.signal, input => importDiff(state, input, options))
    )
  }
}

/** Exports an image. Format 2 includes the names and the protection of all snapshots, so it re-reads the header. */
async function* exportOf(image: ImageTransfer, state: ImageCtx, options: ExportOptions): Exported {
  const source = options.format === 2 ? await handleOf(image).current(state, options, { rereads: true }) : state
  yield* exportImage(imageAt(source), options)
}

const diffOf = (state: ImageCtx, { from, ...options }: ExportDiffOptions): Exported =>
  exportDiff(imageAt(state), from === undefined ? undefined : findSnapshot(state, from), options)
