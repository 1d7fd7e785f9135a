import { checkOptions } from '@cephwire/internal'
import { OsdOpFlag } from '@cephwire/messages/osd-ops'
import { encodingKinds, offsetKinds, rangeKinds, refuseOptions } from './pool-options.js'
import * as steps from './steps.js'
import type { BytesLike } from '@cephwire/codec'
import type { OptionKinds } from '@cephwire/internal'
import type { RadosError } from './errors.js'
import type { Outcome } from './op.js'
import type {
  EncodingOptions,
  OffsetOptions,
  RangeOptions,
  ReadOpOptions,
  WriteOpOptions,
  WriteResult
} from './pool-options.js'
import type {
  AllocHint,
  Comparison,
  DataExtent,
  Decoded,
  Encoding,
  Extent,
  ObjectStat,
  OmapEntries,
  OmapKeyPage,
  OmapKeyPageOptions,
  OmapPage,
  OmapPageOptions,
  Step,
  ValueMap
} from './steps.js'

/** Validates the options and runs the steps. @param hasOutput whether a step has a result */
type Run<Options> = <T>(
  request: readonly Step<unknown>[],
  resultOf: (outcome: Outcome) => T,
  options: Options | undefined,
  hasOutput: boolean
) => Promise<T>

/** A byte range whose length is required. */
export interface ExtentOptions extends OffsetOptions {
  /** Number of bytes. */
  readonly length: number
}

/** Options of the step `sparseRead()`. At least one of `length` and `into` is required. */
export interface SparseReadOptions extends RangeOptions {
  /** Buffer that receives each extent at its position in the range. Its bytes at the holes are not changed. */
  readonly into?: ArrayBufferView | undefined
}

/** Options of the step `checksum()`. */
export interface ChecksumOptions extends RangeOptions {
  /** Bytes that each checksum covers; must divide `length`. Default: the whole range. */
  readonly chunkBytes?: number | undefined
}

const readKinds = { ...rangeKinds, ...encodingKinds } as const
const sparseReadKinds = { ...rangeKinds, into: 'object' } as const satisfies OptionKinds<SparseReadOptions>
const checksumKinds = { ...rangeKinds, chunkBytes: 'size' } as const satisfies OptionKinds<ChecksumOptions>
const keyPageKinds = { after: 'string', limit: 'size' } as const satisfies OptionKinds<OmapKeyPageOptions>
const pageKinds = {
  ...keyPageKinds,
  prefix: 'string',
  ...encodingKinds
} as const satisfies OptionKinds<OmapPageOptions>
const allocHintKinds = {
  objectSize: 'size',
  writeSize: 'size',
  flags: 'size'
} as const satisfies OptionKinds<AllocHint>

/** @throws TypeError; RangeError */
function extentOf(options: Partial<ExtentOptions> | undefined, method: string): [offset: number, length: number] {
  checkOptions(options, rangeKinds, method)
  if (options?.length === undefined) throw new TypeError(`${method}(): option length is required`)
  return [options.offset ?? 0, options.length]
}

type Many = readonly unknown[]

/** An operation of each kind, with its results. */
interface Kinds<Results extends Many> {
  readonly read: ReadOp<Results>
  readonly write: WriteOp<Results>
}

type MayFail<Results extends Many> = { readonly [Place in keyof Results]: Results[Place] | RadosError }

/** Result of `run()`. */
export interface OpResult<Results extends Many> extends WriteResult {
  /** Results of the steps that have one, in the order of the steps. */
  readonly results: Results
}

/** Adds a step without a result. Not a method, since a protected method would be public at run time. */
let withStep: <Results extends Many>(op: WriteOp<Results>, step: Step<undefined>) => WriteOp<Results>

/** Immutable list of steps on one object. Each method returns a new operation with one more step. */
abstract class ObjectOp<Kind extends keyof Kinds<[]>, Options, Results extends Many> {
  readonly #run: Run<Options>
  readonly #steps: readonly Step<unknown>[]
  /** Which steps have a result. */
  readonly #asked: readonly number[]

  static {
    withStep = (op, step) => op.#act(step)
  }

  /** @internal use Pool#readOp() or Pool#writeOp() */
  constructor(run: Run<Options>, steps: readonly Step<unknown>[] = [], asked: readonly number[] = []) {
    this.#run = run
    this.#steps = steps
    this.#asked = asked
  }

  /** The same kind of operation with other steps. */
  #with<Next extends Many>(steps: readonly Step<unknown>[], asked: readonly number[]): Kinds<Next>[Kind] {
    const Same = this.constructor as new (...init: readonly unknown[]) => Kinds<Next>[Kind]
    return new Same(
      this.#run,
      [...this.#steps, ...steps],
      [...this.#asked, ...asked.map(at => at + this.#steps.length)]
    )
  }

  #ask<T>(step: Step<T>): Kinds<[...Results, T]>[Kind] {
    return this.#with([step], [0])
  }

  #act(step: Step<undefined>): Kinds<Results>[Kind] {
    return this.#with([step], [])
  }

  /** Guard: fails the whole operation with ENOENT unless the object exists. */
  assertExists(): Kinds<Results>[Kind] {
    return this.#act({ ...steps.stat(), read: () => undefined })
  }

  /** Guard: fails the whole operation with ERANGE or EOVERFLOW unless the object has this version. */
  assertVersion(version: bigint): Kinds<Results>[Kind] {
    if (typeof version !== 'bigint') throw new TypeError(`The version must be a bigint, not ${typeof version}`)
    return this.#act(steps.assertVersion(version))
  }

  /**
   * Guard: fails the whole operation with ECANCELED unless the comparison holds.
   *
   * @param value a bigint compares the xattr as a decimal number
   * @param comparison `>` holds if the xattr is greater than `value`
   */
  compareXattr(name: string, value: BytesLike | bigint, comparison: Comparison = '='): Kinds<Results>[Kind] {
    return this.#act(steps.compareXattr(name, value, comparison))
  }

  /** Guard: like `compareXattr()`, for an omap entry. A missing entry compares as empty. */
  compareOmap(key: string, value: BytesLike, comparison: '=' | '>' | '<' = '='): Kinds<Results>[Kind] {
    return this.#act(steps.compareOmap(key, value, comparison))
  }

  /** Guard: fails the whole operation with ExtentMismatchError unless the object has these bytes at `offset`. */
  compareExtent(data: BytesLike, options?: OffsetOptions): Kinds<Results>[Kind] {
    checkOptions(options, offsetKinds, 'op.compareExtent')
    return this.#act(steps.compareExtent(data, options?.offset ?? 0))
  }

  /** Adds the size and the modification time to the results. */
  stat(): Kinds<[...Results, ObjectStat]>[Kind] {
    return this.#ask(steps.stat())
  }

  /** Adds the data, or a range of it, to the results. */
  read<E extends Encoding = undefined>(
    options?: RangeOptions & EncodingOptions<E>
  ): Kinds<[...Results, Decoded<E>]>[Kind] {
    checkOptions(options, readKinds, 'op.read')
    return this.#ask(steps.read(options))
  }

  /** Adds the allocated extents of a range, with their data, to the results. */
  sparseRead(options: SparseReadOptions): Kinds<[...Results, readonly DataExtent[]]>[Kind] {
    checkOptions(options, sparseReadKinds, 'op.sparseRead')
    const { offset = 0, length, into } = options
    if (into !== undefined) return this.#ask(steps.sparseReadInto(steps.bufferOf(into).subarray(0, length), offset))
    if (length === undefined) throw new TypeError('op.sparseRead(): option length or into is required')
    return this.#ask(steps.sparseRead(offset, length))
  }

  /** Adds the allocated extents of a range to the results. The rest of the range consists of holes. */
  mapExtents(options: ExtentOptions): Kinds<[...Results, readonly Extent[]]>[Kind] {
    return this.#ask(steps.mapExtents(...extentOf(options, 'op.mapExtents')))
  }

  /** Adds the CRC-32C of each chunk to the results. As everywhere in Ceph, the seed is -1 and the result is not inverted. */
  checksum(options: ChecksumOptions = {}): Kinds<[...Results, readonly number[]]>[Kind] {
    checkOptions(options, checksumKinds, 'op.checksum')
    const { offset = 0, length, chunkBytes = 0 } = options
    return this.#ask<readonly number[]>(
      length === 0 ? steps.emptyRange(offset) : steps.checksum(offset, length ?? 0, chunkBytes)
    )
  }

  /** Adds the value of an xattr to the results, or fails with ENODATA. */
  getXattr<E extends Encoding = undefined>(
    name: string,
    options?: EncodingOptions<E>
  ): Kinds<[...Results, Decoded<E>]>[Kind] {
    checkOptions(options, encodingKinds, 'op.getXattr')
    return this.#ask(steps.getXattr(name, options))
  }

  /** Adds all xattrs to the results. */
  getXattrs<E extends Encoding = undefined>(options?: EncodingOptions<E>): Kinds<[...Results, ValueMap<E>]>[Kind] {
    checkOptions(options, encodingKinds, 'op.getXattrs')
    return this.#ask(steps.getXattrs(options))
  }

  /** Adds one page of the omap to the results, in the byte order of its keys. */
  listOmap<E extends Encoding = undefined>(options: OmapPageOptions<E> = {}): Kinds<[...Results, OmapPage<E>]>[Kind] {
    checkOptions(options, pageKinds, 'op.listOmap')
    return this.#ask(steps.listOmap(options))
  }

  /** Adds one page of omap keys to the results. */
  listOmapKeys(options: OmapKeyPageOptions = {}): Kinds<[...Results, OmapKeyPage]>[Kind] {
    checkOptions(options, keyPageKinds, 'op.listOmapKeys')
    return this.#ask(steps.listOmapKeys(options))
  }

  /** Adds the omap entries with the given keys to the results. Missing keys are omitted. */
  getOmap<E extends Encoding = undefined>(
    keys: Iterable<string>,
    options?: EncodingOptions<E>
  ): Kinds<[...Results, ValueMap<E>]>[Kind] {
    checkOptions(options, encodingKinds, 'op.getOmap')
    return this.#ask(steps.getOmap(keys, options))
  }

  /** Adds the omap header to the results. */
  getOmapHeader<E extends Encoding = undefined>(options?: EncodingOptions<E>): Kinds<[...Results, Decoded<E>]>[Kind] {
    checkOptions(options, encodingKinds, 'op.getOmapHeader')
    return this.#ask(steps.getOmapHeader(options))
  }

  /** Calls a method of an object class, and adds its output to the results. In a ReadOp, the method must not write. */
  exec<E extends Encoding = undefined>(
    className: string,
    method: string,
    input: BytesLike = '',
    options?: EncodingOptions<E>
  ): Kinds<[...Results, Decoded<E>]>[Kind] {
    checkOptions(options, encodingKinds, 'op.exec')
    return this.#ask(steps.call(className, method, input, options))
  }

  /**
   * Adds steps whose failure does not fail the operation. The result of a failed step is its RadosError. Implements
   * `LIBRADOS_OP_FLAG_FAILOK`.
   *
   * ```ts
   * pool.readOp('a').read().mayFail(op => op.getXattr('colour'))
   * ```
   */
  mayFail<More extends Many>(
    add: (op: Kinds<[]>[Kind]) => Kinds<More>[Kind]
  ): Kinds<readonly [...Results, ...MayFail<More>]>[Kind] {
    const Same = this.constructor as new (run: Run<Options>) => Kinds<[]>[Kind]
    const added = add(new Same(this.#run)) as unknown as this
    const optional = added.#steps.map(step => ({ ...step, flags: step.flags | OsdOpFlag.FailOk }))
    return this.#with(optional, added.#asked)
  }

  /**
   * Sends the operation. It can be run more than once. Implements `rados_read_op_operate()` and `rados_write_op_operate()`.
   *
   * @throws RadosError; the signal's reason
   */
  async run(options?: Options): Promise<OpResult<Results>> {
    const resultOf = ({ version, outputs }: Outcome): OpResult<Results> => ({
      version,
      results: this.#asked.map(step => outputs[step]) as unknown as Results
    })
    return this.#run(this.#steps, resultOf, options, this.#asked.length > 0)
  }
}

/**
 * Several reads of one object, executed atomically.
 *
 * ```ts
 * const [{ size }, content] = (await pool.readOp('a').stat().read().run()).results
 * ```
 */
export class ReadOp<Results extends Many = []> extends ObjectOp<'read', ReadOpOptions, Results> {}

/**
 * Several changes of one object, executed atomically.
 *
 * ```ts
 * await pool.writeOp('a').create({ exclusive: true }).append(data).setXattr('owner', me).run()
 * ```
 *
 * It may also have steps with results. OSDs fail the operation with EOVERFLOW if such a result exceeds 64 bytes
 * (osd_max_write_op_reply_len). A read returns the data from before the operation.
 */
export class WriteOp<Results extends Many = []> extends ObjectOp<'write', WriteOpOptions, Results> {
  /** Creates the object. With `exclusive`, fails the whole operation with EEXIST if the object exists. */
  create(options?: { readonly exclusive?: boolean | undefined }): WriteOp<Results> {
    checkOptions(options, { exclusive: 'boolean' }, 'op.create')
    return withStep(this, steps.create(options?.exclusive ?? false))
  }

  /** Writes at `offset`, extending the object if necessary. */
  write(data: BytesLike, options?: OffsetOptions): WriteOp<Results> {
    checkOptions(options, offsetKinds, 'op.write')
    return withStep(this, steps.write(data, options?.offset ?? 0))
  }

  /** Replaces the data. */
  writeFull(data: BytesLike): WriteOp<Results> {
    refuseOptions(arguments.length, 'op.writeFull', 'use write() for an offset')
    return withStep(this, steps.writeFull(data))
  }

  /** Appends to the data. */
  append(data: BytesLike): WriteOp<Results> {
    refuseOptions(arguments.length, 'op.append', 'use write() for an offset')
    return withStep(this, steps.append(data))
  }

  /** Fills a range with copies of `data`. `length` must be a multiple of the length of `data`. */
  writeSame(data: BytesLike, options: ExtentOptions): WriteOp<Results> {
    return withStep(this, steps.writeSame(data, ...extentOf(options, 'op.writeSame')))
  }

  /** Zeroes a range. If the range reaches the end of the object, the object is truncated to `offset`. */
  zero(options: ExtentOptions): WriteOp<Results> {
    return withStep(this, steps.zero(...extentOf(options, 'op.zero')))
  }

  /** Truncates the object to `size` bytes, or extends it with zeros. */
  truncate(size: number): WriteOp<Results> {
    return withStep(this, steps.truncate(size))
  }

  /** Removes the object. */
  remove(): WriteOp<Results> {
    return withStep(this, steps.remove())
  }

  /** Tells the OSDs how the object will be used. */
  setAllocHint(hint: AllocHint): WriteOp<Results> {
    checkOptions(hint, allocHintKinds, 'op.setAllocHint')
    return withStep(this, steps.setAllocHint(hint))
  }

  /** Sets an xattr. */
  setXattr(name: string, value: BytesLike): WriteOp<Results> {
    return withStep(this, steps.setXattr(name, value))
  }

  /** Removes an xattr. */
  removeXattr(name: string): WriteOp<Results> {
    return withStep(this, steps.removeXattr(name))
  }

  /** Adds or replaces omap entries. */
  setOmap(entries: OmapEntries): WriteOp<Results> {
    return withStep(this, steps.setOmap(entries))
  }

  /** Replaces the omap header. */
  setOmapHeader(header: BytesLike): WriteOp<Results> {
    return withStep(this, steps.setOmapHeader(header))
  }

  /** Removes the omap entries with the given keys. */
  removeOmap(keys: Iterable<string>): WriteOp<Results> {
    return withStep(this, steps.removeOmap(keys))
  }

  /** Removes the omap entries from the key `from`, inclusive, to the key `to`, exclusive. */
  removeOmapRange(from: string, to: string): WriteOp<Results> {
    return withStep(this, steps.removeOmapRange(from, to))
  }

  /** Removes all omap entries and the omap header. */
  clearOmap(): WriteOp<Results> {
    return withStep(this, steps.clearOmap())
  }
}
