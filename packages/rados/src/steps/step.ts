import { encode, Reader } from '@cephwire/codec'
import { toBuffer } from '@cephwire/internal'
import { extentUnion, OSD_OP_MODE_WR, OsdOpCode } from '@cephwire/messages/osd-ops'
import type { Codec } from '@cephwire/codec'
import type { OsdStep } from '@cephwire/messages'

export const NOTHING: Uint8Array = new Uint8Array(0)

/** A step with its input, and what its output means. */
export interface Step<T> extends Omit<OsdStep, 'payloadLen'> {
  readonly input: Uint8Array
  /** @throws CodecError */
  readonly read: (output: Uint8Array, result: number) => T
  /** Whether `read` has copied all that it gives. */
  readonly copies?: boolean
}

export const writes = ({ op }: Pick<OsdStep, 'op'>): boolean => (op & OSD_OP_MODE_WR) !== 0

const { Call, ListSnaps, ListWatchers, Notify, NotifyAck, PgNls, ScrubLs } = OsdOpCode
/** A class may want to know what only the OSD that leads is told. */
const OF_PRIMARY = new Set<number>([Call, ListSnaps, ListWatchers, Notify, NotifyAck, PgNls, ScrubLs])

/** Whether only the OSD that leads can do it. */
export const needsPrimary = (step: Pick<OsdStep, 'op'>): boolean => OF_PRIMARY.has(step.op) || writes(step)

/** Reads an output as far as it is known: later releases may append to it. */
export const decode = <T>(codec: Pick<Codec<T>, 'decode'>, output: Uint8Array): T => codec.decode(new Reader(output))

/** A step that tells something. */
export function ask<T>(op: number, union: Uint8Array, input: Uint8Array, read: Step<T>['read']): Step<T> {
  return { op, flags: 0, union, input, read }
}

/** A step that changes something or compares. */
export const act = (op: number, union: Uint8Array = NOTHING, input: Uint8Array = NOTHING): Step<undefined> =>
  ask(op, union, input, () => undefined)

export const inputBytes = (steps: readonly Step<unknown>[]): number =>
  steps.reduce((sum, { input }) => sum + input.length, 0)

/** Value of the option `encoding`. */
export type Encoding = BufferEncoding | null | undefined

/** Bytes as a call returns them: a string if it was given an encoding, otherwise a Buffer. */
export type Decoded<E extends Encoding> = E extends BufferEncoding ? string : Buffer

/** Options that may have an encoding. */
export type WithEncoding<E extends Encoding> = { readonly encoding?: E } | undefined

/** Returns the function that converts bytes as the option `encoding` asks. A Buffer shares the memory of the bytes. */
export function decoderOf<E extends Encoding>(options: WithEncoding<E>): (bytes: Uint8Array) => Decoded<E> {
  const encoding = options?.encoding ?? undefined
  const decoder = encoding === undefined ? toBuffer : (bytes: Uint8Array) => toBuffer(bytes).toString(encoding)
  return decoder as (bytes: Uint8Array) => Decoded<E>
}

/** @throws TypeError, RangeError: callers in JavaScript have no compiler to tell them */
export function whole(value: number, what: string): bigint {
  if (typeof value !== 'number')
    throw new TypeError(`${what} must be a number, not ${(value as unknown) === null ? 'null' : typeof value}`)
  if (!Number.isSafeInteger(value) || value < 0)
    throw new RangeError(`${what} is ${value}: expected a whole number of at least 0`)
  return BigInt(value)
}

export const extent = (offset: number, length: number): Uint8Array =>
  encode(extentUnion, { offset: whole(offset, 'The offset'), length: whole(length, 'The length') })
