/*
  Formats of exported images                 doc/dev/rbd-diff.rst, doc/dev/rbd-export.rst, src/tools/rbd/action/Export.cc

    rbd diff v1\n   f string   t string   s u64   then w u64 offset u64 length bytes, or z u64 offset u64 length   e

  In version 2 the length of the rest, a u64, stands behind each letter but `e`.
*/
import { encode } from '@cephwire/codec'
import { blob, string, u64, u8 } from '@cephwire/codec/struct'
import { checkOptions } from '@cephwire/internal'
import { SnapshotKind } from './cls-rbd.js'
import { diffSince } from './diff.js'
import { ContentReader } from './content.js'
import { opKinds, readMetadata } from './header.js'
import { isZero } from './output.js'
import { outOfRange } from './spec.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { DiffExtent, DiffOptions } from './diff.js'
import type { Piece } from './content.js'
import type { ImageAt, SnapshotState } from './header.js'
import type { Exported } from './output.js'

/** Options of `Image#export()` and `Image#exportTo()`. */
export interface ExportOptions extends OpOptions {
  /** 1 is the raw content. 2 includes the snapshots and the metadata, for `rbd import --export-format 2`. Default: 1. */
  readonly format?: 1 | 2 | undefined
  /** Called with the completed fraction, from 0 to 1. */
  readonly progress?: ((fraction: number) => void) | undefined
}

/** Options of `Image#exportDiff()` and `Image#exportDiffTo()`. */
export type ExportDiffOptions = Omit<ExportOptions, 'format'> & Pick<DiffOptions, 'from' | 'wholeObject'>

const kinds = { ...opKinds, progress: 'function' } as const
export const exportKinds = { ...kinds, format: 'number' } as const satisfies OptionKinds<ExportOptions>
export const exportDiffKinds = {
  ...kinds,
  from: 'any',
  wholeObject: 'boolean'
} as const satisfies OptionKinds<ExportDiffOptions>

/** @throws TypeError; RangeError */
export function checkExportOptions(
  options: ExportOptions,
  optionKinds: OptionKinds<ExportOptions>,
  method: string
): void {
  checkOptions(options, optionKinds, method)
  if (![1, 2].includes(options.format ?? 1)) throw outOfRange(method, 'option format: expected 1 or 2')
}

const number = (value: number | bigint): Uint8Array => encode(u64, BigInt(value))
const text = (value: string): Uint8Array => encode(string, value)

/** @param more bytes of the record that follow */
function record(version: 1 | 2, letter: string, fields: readonly Uint8Array[], more = 0): Uint8Array {
  const length = version === 1 ? [] : [number(fields.reduce((sum, { length }) => sum + length, more))]
  return Buffer.concat([Buffer.from(letter), ...length, ...fields])
}

const endOf = ({ offset, length }: Extent): number => offset + length

/** Exports an image as `rbd export` does. */
export const exportImage = (image: ImageAt, { format = 1, ...options }: ExportOptions): Exported =>
  format === 1 ? exportContent(image, options, { offset: 0, length: image.view.size }) : exportWhole(image, options)

/** Exports the raw bytes of a range. */
export async function* exportContent(
  image: ImageAt,
  { progress, ...options }: Omit<ExportOptions, 'format'>,
  range: Extent
): Exported {
  for await (const parts of new ContentReader(image, options).readAll([range], true)) {
    yield parts.flatMap(({ pieces }) => pieces)
    progress?.(range.length === 0 ? 1 : (endOf(parts.at(-1)!) - range.offset) / range.length)
  }
}

/** What has changed since a snapshot, or all. */
export async function* exportDiff(
  image: ImageAt,
  from: SnapshotState | undefined,
  { wholeObject, progress, ...options }: Omit<ExportDiffOptions, 'from'>,
  version: 1 | 2 = 1
): Exported {
  const { id, size } = image.view
  const to = image.header.snapshots.find(snapshot => snapshot.id === id)
  const head: Piece[] = [Buffer.from(`rbd diff v${version}\n`)]
  if (from !== undefined) head.push(record(version, 'f', [text(from.name)]))
  if (to !== undefined) head.push(record(version, 't', [text(to.name)]))
  if (to !== undefined && version === 2) head.push(record(version, 'p', [encode(u8, Number(to.protected))]))
  yield [...head, record(version, 's', [number(size)])]

  const changes = diffSince(image, from?.id ?? 0n, { ...options, wholeObject })
  // A large change comes in parts. Its record begins with the first part that has other bytes than zeros.
  let begun: DiffExtent | undefined
  for await (const parts of new ContentReader(image, options).readAll(toRead(changes))) {
    yield parts.flatMap(part => {
      const { change } = part.of
      if (change === begun) return part.pieces
      const place = [number(change.offset), number(change.length)]
      if (part.pieces.every(isZero)) return endOf(part) === endOf(part.of) ? [record(version, 'z', place)] : []
      begun = change
      return [record(version, 'w', place, change.length), part.offset - change.offset, ...part.pieces]
    })
    progress?.(endOf(parts.at(-1)!) / size)
  }
  yield [Buffer.from('e')]
  progress?.(1)
}

/** Of a change that is known to be zeros, no byte is read. */
async function* toRead(changes: AsyncIterable<DiffExtent>): AsyncGenerator<Extent & { readonly change: DiffExtent }> {
  for await (const change of changes) yield { offset: change.offset, length: change.exists ? change.length : 0, change }
}

/** The image with all its snapshots: each as a diff to the one before. */
async function* exportWhole(image: ImageAt, { progress, ...options }: Omit<ExportOptions, 'format'>): Exported {
  const { order, featureBits, layout, snapshots, head } = image.header
  const taken = snapshots.filter(({ kind }) => kind === SnapshotKind.User)
  const views = [...taken, head]
  const metadata = await readMetadata(image.pool, image.header.id, options)
  const numbers = { O: order, T: featureBits, U: layout.stripeUnit, C: layout.stripeCount }
  yield [
    Buffer.from('rbd image v2\n'),
    ...Object.entries(numbers).map(([letter, value]) => record(2, letter, [number(value)])),
    ...metadata.map(([key, value]) => record(2, 'M', [text(key), encode(blob, value)])),
    Buffer.from('E'),
    Buffer.from('rbd image diffs v2\n'),
    number(views.length)
  ]
  for (const [i, view] of views.entries()) {
    const share = (done: number): void => progress?.((i + done) / views.length)
    yield* exportDiff({ ...image, view }, taken[i - 1], { ...options, progress: share }, 2)
  }
}
