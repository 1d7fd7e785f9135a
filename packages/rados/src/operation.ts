import { OsdOpFlag } from '@cephwire/messages/osd-ops'
import * as steps from './steps.js'
import type { BytesLike } from '@cephwire/codec'
import type { RadosError } from './errors.js'
import type { Outcome } from './op.js'
import type { ReadOptions, WriteOptions, Written } from './pool-options.js'
import type { Step } from './steps.js'

/** Does an operation on one object. */
type Run<Options> = (request: readonly Step<unknown>[], options: Options | undefined, asks: boolean) => Promise<Outcome>

type Many = readonly unknown[]

/** An operation of each kind, with its results. */
interface Kinds<Results extends Many> {
  readonly read: ReadOp<Results>
  readonly write: WriteOp<Results>
}

type MayFail<Results extends Many> = { readonly [Place in keyof Results]: Results[Place] | RadosError }

/** What an operation has done. */
export interface Done<Results extends Many> extends Written {
  /** Of the steps that ask for something, in their order. */
  readonly results: Results
}

/** Steps for one object. Each method gives a new operation, with one step more. */
abstract class ObjectOp<Kind extends keyof Kinds<[]>, Options, Results extends Many> {
  readonly #run: Run<Options>
  readonly #steps: readonly Step<unknown>[]
  /** Which steps have a result. */
  readonly #asked: readonly number[]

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

  protected act(step: Step<undefined>): Kinds<Results>[Kind] {
    return this.#with([step], [])
  }

  /** Goes on only if there is such an object: otherwise ENOENT. */
  assertExists(): Kinds<Results>[Kind] {
    return this.act({ ...steps.stat(), read: () => undefined })
  }

  /** Goes on only with this version: otherwise ERANGE or EOVERFLOW. */
  assertVersion(version: bigint): Kinds<Results>[Kind] {
    return this.act(steps.assertVersion(version))
  }

  /**
   * Goes on only if the attribute is so to the value: otherwise ECANCELED.
   *
   * @param value a bigint for an attribute that is a number in decimal
   * @param how `>` for an attribute that is greater than the value
   */
  compareXattr(name: string, value: BytesLike | bigint, how: steps.Comparison = '='): Kinds<Results>[Kind] {
    return this.act(steps.compareXattr(name, value, how))
  }

  /** Goes on only if the entry of the omap is so to the value: otherwise ECANCELED. */
  compareOmap(key: string, value: BytesLike, how: '=' | '>' | '<' = '='): Kinds<Results>[Kind] {
    return this.act(steps.compareOmap(key, value, how))
  }

  /** Goes on only if the object has these bytes there: otherwise ExtentMismatchError. */
  compareExtent(data: BytesLike, offset = 0): Kinds<Results>[Kind] {
    return this.act(steps.compareExtent(data, offset))
  }

  stat(): Kinds<[...Results, steps.ObjectStat]>[Kind] {
    return this.#ask(steps.stat())
  }

  /** @param length default: up to the end */
  read({ offset = 0, length }: { readonly offset?: number; readonly length?: number } = {}): Kinds<
    [...Results, Uint8Array]
  >[Kind] {
    return this.#ask(steps.read(offset, length))
  }

  /**
   * The data of a part, without the holes in it.
   *
   * @param length bytes, or a buffer that is as long as the part. That gets the data, and keeps what it has at the holes
   */
  sparseRead(offset: number, length: number | Uint8Array): Kinds<[...Results, readonly steps.DataExtent[]]>[Kind] {
    const isInto = typeof length === 'object'
    return this.#ask(isInto ? steps.sparseReadInto(length, offset) : steps.sparseRead(offset, length))
  }

  /** Where the object has data: the rest are zeros that take no space. */
  mapExtents(offset: number, length: number): Kinds<[...Results, readonly steps.Extent[]]>[Kind] {
    return this.#ask(steps.mapExtents(offset, length))
  }

  /**
   * CRC-32C of each part of so many bytes, or of all. It begins with −1 and is not inverted at the end, as everywhere in
   * Ceph.
   */
  checksum({ offset = 0, length = 0, chunk = 0 } = {}): Kinds<[...Results, readonly number[]]>[Kind] {
    return this.#ask(steps.checksum(offset, length, chunk))
  }

  getXattr(name: string): Kinds<[...Results, Uint8Array]>[Kind] {
    return this.#ask(steps.getXattr(name))
  }

  xattrs(): Kinds<[...Results, ReadonlyMap<string, Uint8Array>]>[Kind] {
    return this.#ask(steps.getXattrs())
  }

  /** A page of the omap, sorted by the bytes of the keys: 1024 entries at most. */
  omap({ after = '', prefix = '', most = steps.OMAP_PAGE } = {}): Kinds<[...Results, steps.OmapPage]>[Kind] {
    return this.#ask(steps.getOmap(after, prefix, most))
  }

  /** A page of keys: 1024 at most. */
  omapKeys({ after = '', most = steps.OMAP_PAGE } = {}): Kinds<[...Results, steps.OmapKeyPage]>[Kind] {
    return this.#ask(steps.getOmapKeys(after, most))
  }

  /** Some entries of the omap; keys that do not exist are left out. */
  getOmap(keys: Iterable<string>): Kinds<[...Results, ReadonlyMap<string, Uint8Array>]>[Kind] {
    return this.#ask(steps.getOmapValues(keys))
  }

  getOmapHeader(): Kinds<[...Results, Uint8Array]>[Kind] {
    return this.#ask(steps.getOmapHeader())
  }

  /** Calls a method of an object class. In a read, one that changes nothing. */
  exec(className: string, method: string, input: BytesLike = ''): Kinds<[...Results, Uint8Array]>[Kind] {
    return this.#ask(steps.call(className, method, input))
  }

  /**
   * Adds steps that may fail: the operation goes on all the same, and the result of such a step is its error.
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

  /** @throws RadosError; the signal's reason */
  async run(options?: Options): Promise<Done<Results>> {
    const { version, outputs } = await this.#run(this.#steps, options, this.#asked.length > 0)
    return { version, results: this.#asked.map(step => outputs[step]) as unknown as Results }
  }
}

/**
 * Several questions about one object, answered together: nothing changes between them.
 *
 * ```ts
 * const [{ size }, content] = (await pool.readOp('a').stat().read().run()).results
 * ```
 */
export class ReadOp<Results extends Many = []> extends ObjectOp<'read', ReadOptions, Results> {}

/**
 * Several changes of one object: all are made, or none.
 *
 * ```ts
 * await pool.writeOp('a').create({ exclusive: true }).append(data).setXattr('owner', me).run()
 * ```
 *
 * It may ask, too. OSDs give such answers up to 64 bytes (osd_max_write_op_reply_len), and refuse the whole with EOVERFLOW if
 * one is longer. Bytes that are read are those from before the operation.
 */
export class WriteOp<Results extends Many = []> extends ObjectOp<'write', WriteOptions, Results> {
  /** Makes the object. @param options `exclusive`: EEXIST if there is one */
  create({ exclusive = false }: { readonly exclusive?: boolean } = {}): WriteOp<Results> {
    return this.act(steps.create(exclusive))
  }

  write(data: BytesLike, offset: number): WriteOp<Results> {
    return this.act(steps.write(data, offset))
  }

  writeFull(data: BytesLike): WriteOp<Results> {
    return this.act(steps.writeFull(data))
  }

  append(data: BytesLike): WriteOp<Results> {
    return this.act(steps.append(data))
  }

  /** Writes the same bytes again and again. @param length a multiple of theirs */
  writeSame(data: BytesLike, offset: number, length: number): WriteOp<Results> {
    return this.act(steps.writeSame(data, offset, length))
  }

  /** Makes a part of the object zeros. A part that goes up to the end, or further, is cut off. */
  zero(offset: number, length: number): WriteOp<Results> {
    return this.act(steps.zero(offset, length))
  }

  truncate(size: number): WriteOp<Results> {
    return this.act(steps.truncate(size))
  }

  remove(): WriteOp<Results> {
    return this.act(steps.remove())
  }

  /** Says how the object will be used. */
  setAllocHint(hint: steps.AllocHint): WriteOp<Results> {
    return this.act(steps.setAllocHint(hint))
  }

  setXattr(name: string, value: BytesLike): WriteOp<Results> {
    return this.act(steps.setXattr(name, value))
  }

  removeXattr(name: string): WriteOp<Results> {
    return this.act(steps.removeXattr(name))
  }

  setOmap(entries: Iterable<readonly [key: string, value: BytesLike]>): WriteOp<Results> {
    return this.act(steps.setOmap(entries))
  }

  setOmapHeader(header: BytesLike): WriteOp<Results> {
    return this.act(steps.setOmapHeader(header))
  }

  removeOmap(keys: Iterable<string>): WriteOp<Results> {
    return this.act(steps.removeOmap(keys))
  }

  /** Removes the entries from one key up to another, which stays. */
  removeOmapRange(from: string, to: string): WriteOp<Results> {
    return this.act(steps.removeOmapRange(from, to))
  }

  clearOmap(): WriteOp<Results> {
    return this.act(steps.clearOmap())
  }
}
