import { invalidType, outOfRange, ownBuffer, toBuffer } from '@cephwire/internal'
import { encode, Reader } from '@cephwire/codec'
import { extentUnion, OSD_OP_MODE_WR, OsdOpCode } from '@cephwire/messages/internal/osd-ops'
import type { Codec } from '@cephwire/codec'
import type { OsdStep } from '@cephwire/messages'

export const EMPTY: Uint8Array = new Uint8Array(0)

/** One step of an op (`OSDOp` in Ceph): opcode, arguments, input data and the decoder of its output. */
export interface Step<T> extends Omit<OsdStep, 'payloadLen'> {
  readonly input: Uint8Array
  /**
   * Decodes the output of the step.
   * @throws CodecError
   */
  readonly read: (output: Uint8Array, result: number) => T
  /** Whether the decoder copies its output, so that the reply's buffer can return to the buffer pool. */
  readonly copiesOutput?: boolean
  /** Number of bytes that a read of a range asks for. */
  readonly outputBytes?: number
  /** Offset of a read without a length, which continues to the end of the object. */
  readonly readsFrom?: number | undefined
}

export const writes = ({ op }: Pick<OsdStep, 'op'>): boolean => (op & OSD_OP_MODE_WR) !== 0

const { Call, ListSnaps, ListWatchers, Notify, NotifyAck, PgNls, ScrubLs } = OsdOpCode
/**
 * Read opcodes that must go to the primary. Includes class methods, which may depend on state that only the primary
 * has.
 */
const PRIMARY_ONLY_OPS = new Set<number>([Call, ListSnaps, ListWatchers, Notify, NotifyAck, PgNls, ScrubLs])

/** Returns whether a step must be sent to the primary rather than to a replica. */
export const needsPrimary = (step: Pick<OsdStep, 'op'>): boolean => PRIMARY_ONLY_OPS.has(step.op) || writes(step)

/** Decodes the output of a step, ignoring trailing bytes that later Ceph releases may append. */
export const decode = <T>(codec: Pick<Codec<T>, 'decode'>, output: Uint8Array): T => codec.decode(new Reader(output))

/** Creates a step whose output is decoded by `read`. */
export function stepWithOutput<T>(op: number, union: Uint8Array, input: Uint8Array, read: Step<T>['read']): Step<T> {
  return { op, flags: 0, union, input, read }
}

/** Creates a step without output: a write or a guard. */
export const stepWithoutOutput = (op: number, union: Uint8Array = EMPTY, input: Uint8Array = EMPTY): Step<undefined> =>
  stepWithOutput(op, union, input, () => undefined)

export const inputBytes = (steps: readonly Step<unknown>[]): number =>
  steps.reduce((sum, { input }) => sum + input.length, 0)

export const outputBytes = (steps: readonly Step<unknown>[]): number =>
  steps.reduce((sum, { outputBytes = 0 }) => sum + outputBytes, 0)

/** Value of the option `encoding`. */
export type Encoding = BufferEncoding | null | undefined

/** Type of returned data: a string if an encoding was given, otherwise a Buffer. */
export type Decoded<E extends Encoding> = [E] extends [never] ? Buffer : E extends BufferEncoding ? string : Buffer

/** Any options object with an optional `encoding`. */
export type WithEncoding<E extends Encoding> = { readonly encoding?: E } | undefined

/**
 * Returns a function that converts bytes to a string in the given encoding, or else to a Buffer.
 *
 * @param asBuffer makes the Buffer. Default: one that shares its memory with no other result
 */
export function decoderOf<E extends Encoding>(
  options: WithEncoding<E>,
  asBuffer: (bytes: Uint8Array) => Buffer = ownBuffer
): (bytes: Uint8Array) => Decoded<E> {
  const encoding = options?.encoding ?? undefined
  const decoder = encoding === undefined ? asBuffer : (bytes: Uint8Array) => toBuffer(bytes).toString(encoding)
  return decoder as (bytes: Uint8Array) => Decoded<E>
}

/**
 * Validates an offset or a size, and converts it to a bigint.
 * @throws TypeError unless it is a number; RangeError unless it is a non-negative safe integer
 */
export function toUint64(value: number, what: string): bigint {
  if (typeof value !== 'number')
    throw invalidType(`${what} must be a number, not ${(value as unknown) === null ? 'null' : typeof value}`)
  if (!Number.isSafeInteger(value) || value < 0)
    throw outOfRange(`${what} is ${value}: expected a whole number of at least 0`)
  return BigInt(value)
}

export const extent = (offset: number, length: number): Uint8Array =>
  encode(extentUnion, { offset: toUint64(offset, 'The offset'), length: toUint64(length, 'The length') })
