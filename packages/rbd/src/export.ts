/*
  Formats of exported images                 doc/dev/rbd-diff.rst, doc/dev/rbd-export.rst, src/tools/rbd/action/Export.cc

    rbd diff v1\n   f string   t string   s u64   then w u64 offset u64 length bytes, or z u64 offset u64 length   e

  In version 2 the length of the rest, a u64, stands behind each letter but `e`.
*/
import { encode } from '@cephwire/codec'
import { blob, string, u64, u8 } from '@cephwire/codec/struct'
import { SnapshotKind } from './cls-rbd.js'
import { changesSince } from './compare.js'
import { ContentReader } from './content.js'
import { opKinds } from './header.js'
import { isZero } from './output.js'
import type { OptionKinds } from '@cephwire/internal'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { Change, ChangeOptions } from './compare.js'
import type { Piece } from './content.js'
import type { ImageAt, SnapshotState } from './header.js'
import type { Exported } from './output.js'

/** How an image is exported. */
export interface ExportOptions extends OpOptions {
  /** 1 is the content. 2 has the whole image with its snapshots and notes, for `rbd import --export-format 2`. Default: 1. */
  readonly format?: 1 | 2 | undefined
  /** Is called with the share that is done: from 0 to 1. */
  readonly progress?: ((done: number) => void) | undefined
}

/** Which changes are exported. */
export type DiffOptions = Omit<ExportOptions, 'format'> & Pick<ChangeOptions, 'from' | 'wholeObject'>

const kinds = { ...opKinds, progress: 'function' } as const
export const exportKinds = { ...kinds, format: 'number' } as const satisfies OptionKinds<ExportOptions>
export const diffKinds = {
  ...kinds,
  from: 'string',
  wholeObject: 'boolean'
} as const satisfies OptionKinds<DiffOptions>

const number = (value: number | bigint): Uint8Array => encode(u64, BigInt(value))
const text = (value: string): Uint8Array => encode(string, value)

/** @param more bytes of the record that follow */
function record(version: 1 | 2, letter: string, fields: readonly Uint8Array[], more = 0): Uint8Array {
  const length = version === 1 ? [] : [number(fields.reduce((sum, { length }) => sum + length, more))]
  return Buffer.concat([Buffer.from(letter), ...length, ...fields])
}

const endOf = ({ offset, length }: Extent): number => offset + length

/** The bytes of an image. */
export async function* exportContent(image: ImageAt, { progress, ...options }: ExportOptions): Exported {
  const { size } = image.moment
  for await (const parts of new ContentReader(image, options).readAll([{ offset: 0, length: size }], true)) {
    yield parts.flatMap(({ pieces }) => pieces)
    progress?.(size === 0 ? 1 : endOf(parts.at(-1)!) / size)
  }
}

/** What has changed since a snapshot, or all. */
export async function* exportDiff(
  image: ImageAt,
  from: SnapshotState | undefined,
  { wholeObject, progress, ...options }: Omit<DiffOptions, 'from'>,
  version: 1 | 2 = 1
): Exported {
  const { id, size } = image.moment
  const to = image.header.snapshots.find(snapshot => snapshot.id === id)
  const head: Piece[] = [Buffer.from(`rbd diff v${version}\n`)]
  if (from !== undefined) head.push(record(version, 'f', [text(from.name)]))
  if (to !== undefined) head.push(record(version, 't', [text(to.name)]))
  if (to !== undefined && version === 2) head.push(record(version, 'p', [encode(u8, Number(to.protected))]))
  yield [...head, record(version, 's', [number(size)])]

  const changes = changesSince(image, from?.id ?? 0n, { ...options, wholeObject })
  // A large change comes in parts. Its record begins with the first part that has other bytes than zeros.
  let begun: Change | undefined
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
async function* toRead(changes: AsyncIterable<Change>): AsyncGenerator<Extent & { readonly change: Change }> {
  for await (const change of changes) yield { offset: change.offset, length: change.exists ? change.length : 0, change }
}

/** The image with all its snapshots: each as a diff to the one before. */
export async function* exportWhole(
  image: ImageAt,
  meta: (options: OpOptions) => Promise<ReadonlyMap<string, Uint8Array>>,
  { progress, ...options }: ExportOptions
): Exported {
  const { order, featureBits, layout, snapshots, now } = image.header
  const taken = snapshots.filter(({ kind }) => kind === SnapshotKind.User)
  const moments = [...taken, now]
  const numbers = { O: order, T: featureBits, U: layout.unit, C: layout.count }
  yield [
    Buffer.from('rbd image v2\n'),
    ...Object.entries(numbers).map(([letter, value]) => record(2, letter, [number(value)])),
    ...[...(await meta(options))].map(([key, value]) => record(2, 'M', [text(key), encode(blob, value)])),
    Buffer.from('E'),
    Buffer.from('rbd image diffs v2\n'),
    number(moments.length)
  ]
  for (const [i, moment] of moments.entries()) {
    const share = (done: number): void => progress?.((i + done) / moments.length)
    yield* exportDiff({ ...image, moment }, taken[i - 1], { ...options, progress: share }, 2)
  }
}
