import { forEachConcurrent, onAbort, systemClock, withDeadline } from '@cephwire/internal'
import { Errno } from '@cephwire/codec'
import {
  BlocklistedError,
  ignoreErrno,
  LockLostError,
  PoolNotFoundError,
  RadosClosedError,
  RadosError
} from '../errors.js'
import { countObjects, periodOf, toObjects } from '../layout.js'
import { waitFor } from '../lifecycle.js'
import { isTooLarge, LOCK, oidOf, parseHeader, SHARED_TAG, SIZE } from './format.js'
import type { Layout } from '../layout.js'
import type { ObjectLock } from '../object-lock.js'
import type { Pool } from '../pool.js'
import type { OpOptions } from '../pool-options.js'
import type { Header } from './format.js'

/** Most bytes of one read. */
const MAX_READ = 256 * 1024 * 1024
/** Milliseconds that a call waits for its lock to be given back. */
const UNLOCK_WAIT = 5000

/** Readers and writers share the lock. Whoever removes objects needs it alone. */
export type Access = 'read' | 'write' | 'exclusive'

/** A striped object while this client has its lock. */
export class LockedObject {
  readonly #pool: Pool
  readonly #name: string
  readonly #first: string
  readonly #signal: AbortSignal | undefined
  /** Aborted by the caller's signal, or when the lock is lost. */
  readonly #stop = new AbortController()
  readonly #op: OpOptions
  #stopListening = (): void => undefined
  #lock: Promise<ObjectLock | undefined> = Promise.resolve(undefined)
  #header!: Header

  constructor(pool: Pool, name: string, { signal, timeout }: OpOptions) {
    this.#pool = pool
    this.#name = name
    this.#first = oidOf(name, 0)
    this.#signal = signal
    this.#op = { timeout, signal: this.#stop.signal }
  }

  get size(): number {
    return this.#header.size
  }

  /** Comes first. Call unlock() even if it fails. */
  async lock(access: Access): Promise<void> {
    const { signal, timeout } = this.#op
    this.#signal?.throwIfAborted()
    this.#stopListening = onAbort(this.#signal, () => this.#stop.abort(this.#signal!.reason))
    const kind = access === 'exclusive' ? {} : { shared: true, tag: SHARED_TAG }
    // A full pool must not stop readers and removers. The request has no signal, because unlock() needs its answer.
    const taking = this.#pool.with({ full: 'try' }).lock(this.#first, LOCK, { ...kind, mustExist: true, timeout })
    // A snapshot cannot be locked, and does not change.
    this.#lock = access === 'read' ? ignoreErrno('EROFS', taking) : taking
    const lock = await waitFor(this.#lock, signal)
    onAbort(lock?.signal, () => this.#stop.abort(this.#lockError(lock!.signal.reason)))
    lock?.signal.throwIfAborted()
    await this.#readHeader()
  }

  /** Returns the error of a call whose lock has ended. A failed renewal must not look like the failure of a read or write. */
  #lockError(cause: unknown): unknown {
    const kinds = [LockLostError, BlocklistedError, RadosClosedError, PoolNotFoundError]
    if (kinds.some(kind => cause instanceof kind)) return cause
    return new LockLostError({ pool: this.#pool.name, oid: this.#first }, LOCK, 'it could not be renewed', { cause })
  }

  /**
   * Releases the lock. Any other failure than its loss is ignored: the work is done, and the lock expires.
   *
   * @returns the error for a lock that was lost, so that another client may have changed the object during the call
   */
  async unlock(): Promise<LockLostError | undefined> {
    this.#stopListening()
    const released = this.#lock.then(lock => lock?.release())
    const deadline = { clock: systemClock, timeout: UNLOCK_WAIT, late: () => this.#error('ETIMEDOUT') }
    return withDeadline(deadline, signal => waitFor(released, signal)).then(
      () => undefined,
      (error: unknown) => (error instanceof LockLostError ? error : undefined)
    )
  }

  async read(offset: number, wanted = Infinity, into?: Buffer): Promise<Buffer> {
    const length = Math.max(0, Math.min(wanted, into?.length ?? Infinity, this.size - offset))
    if (length > MAX_READ) throw this.#error('EMSGSIZE', `${length} bytes are too many for one read: use a stream`)
    // Holes stay zero.
    const bytes = into?.subarray(0, length).fill(0) ?? Buffer.alloc(length)
    let missing = 0
    await forEachConcurrent(toObjects(this.#header.layout, { offset, length }), async part => {
      const options = {
        offset: part.offset,
        length: part.length,
        into: bytes.subarray(part.logicalOffset - offset),
        ...this.#op
      }
      const found = await ignoreErrno('ENOENT', this.#pool.read(oidOf(this.#name, part.object), options))
      if (found === undefined) missing++
    })
    // Missing objects are holes, unless everything is gone: the lock does not protect against `purge`.
    if (missing > 0) await this.#pool.stat(this.#first, this.#op)
    return bytes
  }

  /** The size grows first, so that remove() finds all objects of a write that was interrupted. */
  async write(bytes: Uint8Array, offset: number): Promise<void> {
    const end = offset + bytes.length
    if (end > this.size) await this.#setSizeIf('<', end, end)
    await this.#put(bytes, offset)
  }

  /** Of several who append at once, one gets the place. The others try again after it. */
  async append(bytes: Uint8Array): Promise<void> {
    while (!(await this.#setSizeIf('=', this.size, this.size + bytes.length))) await this.#readHeader()
    await this.#put(bytes, this.size)
  }

  /** The size shrinks last, so that a call that was interrupted can be repeated. */
  async truncate(size: number): Promise<void> {
    this.#checkSize(size)
    if (size < this.size) {
      const { layout } = this.#header
      await this.#downTo(Math.floor(size / periodOf(layout)) * layout.stripeCount, (oid, object) => {
        const left = bytesIn(layout, object, size)
        if (left > 0) return this.#pool.truncate(oid, left, this.#op)
        // Pools with erasure codes replace objects, but do not cut them.
        return object === 0 ? this.#pool.writeFull(oid, '', this.#op) : this.#pool.remove(oid, this.#op)
      })
    }
    await this.#pool.writeOp(this.#first).assertExists().setXattr(SIZE, String(size)).run(this.#op)
    this.#header = { ...this.#header, size }
  }

  /** The first object goes last: only it knows of the others. */
  async remove(): Promise<void> {
    await this.#downTo(1, oid => this.#pool.remove(oid, this.#op))
    await this.#pool.remove(this.#first, this.#op)
    // The lock was an attribute of that object.
    const lock = await this.#lock
    lock?.abandon()
  }

  async #readHeader(): Promise<void> {
    const attributes = await this.#pool.getXattrs(this.#first, { ...this.#op, readPolicy: 'primary' })
    this.#header = parseHeader(attributes, { pool: this.#pool.name, oid: this.#first })
  }

  async #put(bytes: Uint8Array, offset: number): Promise<void> {
    await forEachConcurrent(toObjects(this.#header.layout, { offset, length: bytes.length }), part => {
      const data = bytes.subarray(part.logicalOffset - offset, part.logicalOffset - offset + part.length)
      return this.#pool.write(oidOf(this.#name, part.object), data, { offset: part.offset, ...this.#op })
    })
  }

  /** Other writers change the size, too. So the OSD compares it first. @returns whether it was set */
  async #setSizeIf(how: '<' | '=', expected: number, size: number): Promise<boolean> {
    this.#checkSize(size)
    const compared = this.#pool.writeOp(this.#first).assertExists().compareXattr(SIZE, BigInt(expected), how)
    return (await ignoreErrno('ECANCELED', compared.setXattr(SIZE, String(size)).run(this.#op))) !== undefined
  }

  /** Changes the objects from the last one down to this one. Missing ones are skipped. */
  async #downTo(lowest: number, change: (oid: string, object: number) => Promise<unknown>): Promise<void> {
    const count = countObjects(this.#header.layout, this.size)
    function* objects(): Generator<number, void, undefined> {
      for (let object = count - 1; object >= lowest; object--) yield object
    }
    await forEachConcurrent(objects(), object => ignoreErrno('ENOENT', change(oidOf(this.#name, object), object)))
  }

  #checkSize(size: number): void {
    if (isTooLarge({ ...this.#header, size })) throw this.#error('EFBIG')
  }

  #error(errno: keyof typeof Errno, what?: string): RadosError {
    return new RadosError(Errno[errno], { pool: this.#pool.name, oid: this.#first }, what)
  }
}

/** How many of the first `size` bytes are in this object. */
function bytesIn(layout: Layout, object: number, size: number): number {
  const { stripeUnit: unit, stripeCount: count } = layout
  const inPeriod = clamp(size - Math.floor(object / count) * periodOf(layout), periodOf(layout))
  const stripe = unit * count
  return Math.floor(inPeriod / stripe) * unit + clamp((inPeriod % stripe) - (object % count) * unit, unit)
}

const clamp = (value: number, most: number): number => Math.max(0, Math.min(value, most))
