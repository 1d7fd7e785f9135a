/*
  Formats of exported images                 doc/dev/rbd-diff.rst, doc/dev/rbd-export.rst, src/tools/rbd/action/Export.cc

    rbd diff v1\n   f string   t string   s u64   then w u64 offset u64 length bytes, or z u64 offset u64 length   e

  In version 2 the length of the rest, a u64, stands behind each letter but `e`.
*/
import { Readable } from 'node:stream'
import { encode } from '@cephwire/codec'
import { blob, string, u64, u8 } from '@cephwire/codec/struct'
import { SnapshotKind } from './cls-rbd.js'
import { inOrder } from './in-order.js'
import type { OpOptions } from '@cephwire/rados'
import type { Extent } from '@cephwire/rados/layout'
import type { Header, SnapshotState } from './header.js'
import type { Change, ChangeOptions } from './compare.js'
import type { Image } from './image.js'

/** Bytes that are read ahead. */
const AHEAD = 32 * 1024 * 1024
const CHUNK = 4 * 1024 * 1024

const number = (value: number | bigint): Uint8Array => encode(u64, BigInt(value))
const text = (value: string): Uint8Array => encode(string, value)

/** @param data may be large, and is not copied */
type FormatRecord = (letter: string, head: readonly Uint8Array[], data?: Uint8Array) => readonly Uint8Array[]

const recordV1: FormatRecord = (letter, head, data) => {
  const first = Buffer.concat([Buffer.from(letter), ...head])
  return data === undefined ? [first] : [first, data]
}

const recordV2: FormatRecord = (letter, head, data) => {
  const length = [...head, data ?? []].reduce((sum, part) => sum + part.length, 0)
  return recordV1(letter, [number(length), ...head], data)
}

const ZEROS = Buffer.alloc(1024 * 1024)

function* zeros(length: number): Generator<Uint8Array> {
  for (let left = length; left > 0; left -= ZEROS.length) yield left < ZEROS.length ? ZEROS.subarray(0, left) : ZEROS
}

function isZero(bytes: Uint8Array): boolean {
  let at = 0
  for (const { length } of zeros(bytes.length)) {
    if (ZEROS.compare(bytes, at, at + length, 0, length) !== 0) return false
    at += length
  }
  return true
}

/** How an image is exported. */
export interface ExportOptions extends OpOptions {
  /** Is called with the share that is done: from 0 to 1. */
  readonly progress?: ((done: number) => void) | undefined
}

/** Which changes are exported. */
export type DiffOptions = ExportOptions & Pick<ChangeOptions, 'from' | 'wholeObject'>

async function* diffOf(
  image: Image,
  to: SnapshotState | undefined,
  record: FormatRecord,
  { from, wholeObject, progress, ...options }: DiffOptions
): AsyncGenerator<Uint8Array, void, undefined> {
  const isV2 = record === recordV2
  yield Buffer.from(`rbd diff v${isV2 ? 2 : 1}\n`)
  if (from !== undefined) yield* record('f', [text(from)])
  if (to !== undefined) {
    yield* record('t', [text(to.name)])
    if (isV2) yield* record('p', [encode(u8, Number(to.protected))])
  }
  yield* record('s', [number(image.size)])
  const read = async ({ offset, length, exists }: Change): Promise<readonly [end: number, readonly Uint8Array[]]> => {
    const data = exists ? await image.read(offset, length, options) : undefined
    const place = [number(offset), number(length)]
    return [offset + length, data === undefined || isZero(data) ? record('z', place) : record('w', place, data)]
  }
  const changes = image.changes({ ...options, from, wholeObject })
  const records = inOrder(changes, read, { budget: AHEAD, costOf: ({ length }) => length })
  for await (const [end, pieces] of records) {
    yield* pieces
    progress?.(end / image.size)
  }
  yield Buffer.from('e')
}

export function exportDiff(image: Image, to: SnapshotState | undefined, options: DiffOptions): Readable {
  return streamOf(diffOf(image, to, recordV1, options))
}

export function exportImage(image: Image, header: Header, format: 1 | 2, options: ExportOptions): Readable {
  return streamOf(format === 1 ? contentOf(image, options) : wholeOf(image, header, options))
}

/** A stream of bytes would copy them, to give all that it has at once. */
const streamOf = (pieces: AsyncGenerator<Uint8Array, void, undefined>): Readable =>
  Readable.from(pieces, { objectMode: true, highWaterMark: 1 })

async function* contentOf(
  image: Image,
  { progress, ...options }: ExportOptions
): AsyncGenerator<Uint8Array, void, undefined> {
  const chunks = function* (): Generator<Extent> {
    for (let offset = 0; offset < image.size; offset += CHUNK) {
      yield { offset, length: Math.min(CHUNK, image.size - offset) }
    }
  }
  const budget = { budget: AHEAD, costOf: ({ length }: Extent) => length }
  let at = 0
  for await (const stored of inOrder(chunks(), extent => image.readStored(extent, options), budget)) {
    const end = Math.min(at + CHUNK, image.size)
    for (const { offset, data } of stored) {
      yield* zeros(offset - at)
      yield data
      at = offset + data.length
    }
    yield* zeros(end - at)
    at = end
    progress?.(at / image.size)
  }
}

/** The image with all its snapshots: each as a diff to the one before. */
async function* wholeOf(
  image: Image,
  { order, featureBits, snapshots }: Header,
  { progress, ...options }: ExportOptions
): AsyncGenerator<Uint8Array, void, undefined> {
  yield Buffer.from('rbd image v2\n')
  const { unit, count } = image.stripe
  for (const [letter, value] of Object.entries({ O: order, T: featureBits, U: unit, C: count })) {
    yield* recordV2(letter, [number(value)])
  }
  for (const [key, value] of await image.meta(options)) {
    yield* recordV2('M', [text(key), encode(blob, value)])
  }
  yield Buffer.from('E')
  const taken = snapshots.filter(({ kind }) => kind === SnapshotKind.User)
  const all = [...taken, undefined]
  yield Buffer.concat([Buffer.from('rbd image diffs v2\n'), number(all.length)])
  for (const [i, to] of all.entries()) {
    const moment = to === undefined ? image : image.at(to.name)
    const share = (done: number): void => progress?.((i + done) / all.length)
    yield* diffOf(moment, to, recordV2, { ...options, from: taken[i - 1]?.name, progress: share })
  }
}
