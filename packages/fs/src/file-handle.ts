import { Errno, toBytes } from '@cephwire/codec'
import { fromBytes } from '@cephwire/internal'
import * as args from './arguments.js'
import { CephFsError } from './errors.js'
import * as kinds from './options.js'
import { statsOf } from './stats.js'
import { endOf, ReadStream, sparseData, writeAll, WriteStream } from './streams.js'
import type { DataExtent } from '@cephwire/rados'
import type { FileData, Mode, TimeLike } from './arguments.js'
import type { Call, CallOptions } from './call.js'
import type { Client } from './client.js'
import type { FileIo } from './file-io.js'
import type {
  EncodingOptions,
  HandleReadStreamOptions,
  HandleWriteStreamOptions,
  RangeOptions,
  StatOptions,
  WriteDataOptions
} from './options.js'
import type { BigIntStats, Stats } from './stats.js'
import type { StreamSource } from './streams.js'

/** Offset in a file. Null and -1 stand for the current position of the handle, which the call then advances. */
export type Position = number | bigint | null

/** Options of `FileHandle#read()` and `FileHandle#write()`. */
export interface TransferOptions extends CallOptions {
  /** Offset in the buffer. Default: 0. */
  readonly offset?: number | null | undefined
  /** Number of bytes. Default: the rest of the buffer. */
  readonly length?: number | null | undefined
  /** Default: the current position. */
  readonly position?: Position | undefined
}

const transferKinds = { offset: 'any', length: 'any', position: 'any', ...args.callKinds } as const
/** Size of the buffer that `read()` allocates if it gets none, as in Node. */
const DEFAULT_READ_BYTES = 16_384

/** Returns the part of a buffer that a read or write refers to. */
function partOf(buffer: unknown, { offset, length }: TransferOptions): Uint8Array {
  if (!ArrayBuffer.isView(buffer)) throw args.invalidType('buffer', 'an instance of Buffer, TypedArray, or DataView')
  const bytes = toBytes(buffer)
  const start = args.parseInteger(offset ?? 0, 'offset', 0, bytes.length)
  return bytes.subarray(
    start,
    start + args.parseInteger(length ?? bytes.length - start, 'length', 0, bytes.length - start)
  )
}

function viewsOf(buffers: unknown): Uint8Array[] {
  if (!Array.isArray(buffers)) throw args.invalidType('buffers', 'an array of Buffers, TypedArrays, or DataViews')
  return buffers.map(buffer => partOf(buffer, {}))
}

/** Returns the options of a read or write, which are given as an object or as three arguments. */
function transferOptions([offset, length, position, options]: readonly unknown[], method: string): TransferOptions {
  if (typeof offset === 'object' && offset !== null) return args.parseOptions(offset, transferKinds, method)
  const { signal, timeout } = args.parseOptions(options as CallOptions | undefined, args.callKinds, method)
  return { offset, length, position, signal, timeout } as TransferOptions
}

/**
 * An open file, as Node's `FileHandle`. Nothing is buffered: each read and write goes to the OSDs, and a write that has
 * resolved is durable. Calls that use the current position run one after the other. Do not modify a buffer while it is
 * being written, nor after that write was aborted or has timed out.
 */
export class FileHandle implements AsyncDisposable {
  readonly #client: Client
  readonly #io: FileIo
  readonly #path: string
  readonly #pending = new Set<Promise<unknown>>()
  #position = 0
  /** Settles when the last call that uses the position has ended. */
  #lastSequential: Promise<unknown> = Promise.resolve()
  #closed: Promise<void> | undefined

  /** @internal use open() */
  constructor(client: Client, io: FileIo, path: string) {
    this.#client = client
    this.#io = io
    this.#path = path
  }

  /** Reads into a buffer. `bytesRead` is smaller than the length only at the end of the file. Implements `ceph_read()`. */
  read<T extends ArrayBufferView>(buffer: T, options?: TransferOptions): Promise<{ bytesRead: number; buffer: T }>
  read<T extends ArrayBufferView>(
    buffer: T,
    offset?: number | null,
    length?: number | null,
    position?: Position,
    options?: CallOptions
  ): Promise<{ bytesRead: number; buffer: T }>
  read<T extends ArrayBufferView = Buffer>(
    options?: TransferOptions & { readonly buffer?: T }
  ): Promise<{ bytesRead: number; buffer: T }>
  async read(first?: object, ...rest: unknown[]): Promise<{ bytesRead: number; buffer: unknown }> {
    const options: TransferOptions & { buffer?: unknown } = ArrayBuffer.isView(first)
      ? { ...transferOptions(rest, 'handle.read'), buffer: first }
      : args.parseOptions(first, { buffer: 'any', ...transferKinds }, 'handle.read')
    const { buffer = Buffer.alloc(DEFAULT_READ_BYTES) } = options
    const into = partOf(buffer, options)
    return { bytesRead: await this.#read('read', into, args.parsePosition(options.position), options), buffer }
  }

  /** Reads consecutive bytes into several buffers. */
  async readv<T extends readonly ArrayBufferView[]>(
    buffers: T,
    position?: Position,
    options?: CallOptions
  ): Promise<{ bytesRead: number; buffers: T }> {
    const views = viewsOf(buffers)
    const checked = args.parseOptions(options, args.callKinds, 'handle.readv')
    const all = Buffer.allocUnsafe(views.reduce((sum, { length }) => sum + length, 0))
    const bytesRead = await this.#read('readv', all, args.parsePosition(position), checked)
    let at = 0
    for (const view of views) view.set(all.subarray(Math.min(at, bytesRead), Math.min((at += view.length), bytesRead)))
    return { bytesRead, buffers }
  }

  #read(operation: string, into: Uint8Array, position: number | undefined, options: CallOptions): Promise<number> {
    return this.#run(operation, 'read', options, async call => {
      if (into.length === 0) return 0
      if (position !== undefined) return this.#io.read(call, into, position)
      return this.#inTurn(call, async () => {
        const bytesRead = await this.#io.read(call, into, this.#position)
        this.#position += bytesRead
        return bytesRead
      })
    })
  }

  /** Reads from the current position to the end of the file. */
  readFile(options?: (EncodingOptions & { readonly encoding?: null | undefined }) | null): Promise<Buffer>
  readFile(options: (EncodingOptions & { readonly encoding: BufferEncoding }) | BufferEncoding): Promise<string>
  readFile(options?: EncodingOptions | BufferEncoding | null): Promise<string | Buffer>
  async readFile(options?: EncodingOptions | BufferEncoding | null): Promise<string | Buffer> {
    const checked = args.parseOptions<EncodingOptions>(options, kinds.encodingKinds, 'handle.readFile')
    return this.#run('readFile', 'read', checked, call =>
      this.#inTurn(call, async () => {
        const data = await this.#io.readToEnd(call, this.#position)
        this.#position += data.length
        return fromBytes(data, checked.encoding)
      })
    )
  }

  /** Yields the parts of the file that are not holes, as `CephFs#readSparse()` does. */
  readSparse(options?: RangeOptions): AsyncGenerator<DataExtent, void, undefined> {
    const checked = args.parseOptions(options, kinds.rangeKinds, 'handle.readSparse')
    const source = this.#source('readSparse', 'read', { ...checked, autoClose: false })
    return sparseData(source, checked.start ?? 0, endOf(checked))
  }

  /**
   * Writes all of a buffer or a string. A file that was opened for appending ignores `position`. Implements `ceph_write()`.
   * @throws CephFsError with EDQUOT, ENOSPC or EFBIG
   */
  write<T extends ArrayBufferView>(buffer: T, options?: TransferOptions): Promise<{ bytesWritten: number; buffer: T }>
  write<T extends ArrayBufferView>(
    buffer: T,
    offset?: number | null,
    length?: number | null,
    position?: Position,
    options?: CallOptions
  ): Promise<{ bytesWritten: number; buffer: T }>
  write(
    text: string,
    position?: Position,
    encoding?: BufferEncoding | null,
    options?: CallOptions
  ): Promise<{ bytesWritten: number; buffer: string }>
  async write(buffer: unknown, ...rest: unknown[]): Promise<{ bytesWritten: number; buffer: unknown }> {
    const isText = typeof buffer === 'string'
    const options = transferOptions(isText ? [0, undefined, rest[0], rest[2]] : rest, 'handle.write')
    const data = isText ? args.parseData(buffer, rest[1] as BufferEncoding | undefined) : partOf(buffer, options)
    await this.#write('write', data, args.parsePosition(options.position), options)
    return { bytesWritten: data.length, buffer }
  }

  /** Writes several buffers as one. */
  async writev<T extends readonly ArrayBufferView[]>(
    buffers: T,
    position?: Position,
    options?: CallOptions
  ): Promise<{ bytesWritten: number; buffers: T }> {
    const data = Buffer.concat(viewsOf(buffers))
    const checked = args.parseOptions(options, args.callKinds, 'handle.writev')
    await this.#write('writev', data, args.parsePosition(position), checked)
    return { bytesWritten: data.length, buffers }
  }

  #write(operation: string, data: Uint8Array, position: number | undefined, options: CallOptions): Promise<void> {
    return this.#run(operation, 'write', options, async call => {
      if (position !== undefined) await this.#io.write(call, data, position)
      else await this.#inTurn(call, async () => (this.#position = await this.#io.write(call, data, this.#position)))
    })
  }

  /** Writes data at the current position. It does not truncate the file. */
  writeFile(data: FileData, options?: WriteDataOptions | BufferEncoding | null): Promise<void> {
    return this.#writeFile('writeFile', data, options)
  }

  /** Does the same as `writeFile()`, as in Node: the flags of `open()` decide whether a write appends. */
  appendFile(data: FileData, options?: WriteDataOptions | BufferEncoding | null): Promise<void> {
    return this.#writeFile('appendFile', data, options)
  }

  async #writeFile(operation: string, data: FileData, options?: WriteDataOptions | string | null): Promise<void> {
    const checked = args.parseOptions<WriteDataOptions>(options, kinds.writeDataKinds, `handle.${operation}`)
    const { encoding, flush } = checked
    const source = args.parseFileData(data, encoding)
    return this.#run(operation, 'write', checked, call =>
      this.#inTurn(call, async () => {
        this.#position = await writeAll(call, this.#io, source, this.#position, encoding)
        if (flush === true) await this.#io.sync(call)
      })
    )
  }

  /** Returns the attributes of the file. Implements `ceph_fstatx()`. */
  stat(options?: StatOptions & { readonly bigint?: false | undefined }): Promise<Stats>
  stat(options: StatOptions & { readonly bigint: true }): Promise<BigIntStats>
  stat(options?: StatOptions): Promise<Stats | BigIntStats>
  async stat(options?: StatOptions): Promise<Stats | BigIntStats> {
    const checked = args.parseOptions(options, kinds.statKinds, 'handle.stat')
    return this.#run('stat', 'fstat', checked, async call => statsOf(await this.#io.stat(call), checked.bigint))
  }

  /** Shortens the file, or extends it with zeros. Implements `ceph_ftruncate()`. */
  async truncate(length = 0, options?: CallOptions): Promise<void> {
    const size = Math.max(0, args.parseInteger(length, 'len', -Number.MAX_SAFE_INTEGER))
    return this.#change('truncate', 'ftruncate', options, call => this.#io.truncate(call, size))
  }

  /** Sets the permissions. Implements `ceph_fchmod()`. */
  async chmod(mode: Mode, options?: CallOptions): Promise<void> {
    const attributes = { mode: args.parseMode(mode) }
    return this.#change('chmod', 'fchmod', options, call => this.#io.setAttributes(call, attributes))
  }

  /** Sets owner and group; -1 leaves one unchanged. Implements `ceph_fchown()`. */
  async chown(uid: number, gid: number, options?: CallOptions): Promise<void> {
    const attributes = { uid: args.parseId(uid, 'uid'), gid: args.parseId(gid, 'gid') }
    return this.#change('chown', 'fchown', options, call => this.#io.setAttributes(call, attributes))
  }

  /** Sets the times of the last access and modification. Implements `ceph_futimens()`. */
  async utimes(atime: TimeLike, mtime: TimeLike, options?: CallOptions): Promise<void> {
    const attributes = { atime: args.parseTime(atime, 'atime'), mtime: args.parseTime(mtime, 'mtime') }
    return this.#change('utimes', 'futime', options, call => this.#io.setAttributes(call, attributes))
  }

  /** Writes the size and the mtime to the journal of the MDS. The data is durable without it. Implements `ceph_fsync()`. */
  sync(options?: CallOptions): Promise<void> {
    return this.#change('sync', 'fsync', options, call => this.#io.sync(call))
  }

  /** Does the same as `sync()`. */
  datasync(options?: CallOptions): Promise<void> {
    return this.#change('datasync', 'fdatasync', options, call => this.#io.sync(call))
  }

  /** Returns a stream of the file's data. Unless `autoClose` is false, it closes the handle at its end. */
  createReadStream(options?: HandleReadStreamOptions | BufferEncoding): ReadStream {
    const method = 'handle.createReadStream'
    const checked = args.parseOptions<HandleReadStreamOptions>(options, kinds.handleReadStreamKinds, method)
    return new ReadStream(this.#source('createReadStream', 'read', checked), checked)
  }

  /** Returns a stream into the file. Unless `autoClose` is false, it closes the handle at its end. */
  createWriteStream(options?: HandleWriteStreamOptions | BufferEncoding): WriteStream {
    const method = 'handle.createWriteStream'
    const checked = args.parseOptions<HandleWriteStreamOptions>(options, kinds.handleWriteStreamKinds, method)
    return new WriteStream(this.#source('createWriteStream', 'write', checked), checked)
  }

  /**
   * Waits for the calls in flight, flushes size and mtime, and gives the cap back. The handle is closed even if this
   * rejects. Idempotent. Implements `ceph_close()`.
   */
  async close(options?: CallOptions): Promise<void> {
    const checked = args.parseOptions(options, args.callKinds, 'handle.close')
    if (this.#closed !== undefined) return this.#closed.catch(() => undefined)
    return (this.#closed = this.#close(checked))
  }

  async #close(options: CallOptions): Promise<void> {
    const { calls } = this.#client
    const init = { operation: 'handle.close', syscall: 'close', path: this.#path, continues: true }
    const pending = Promise.allSettled(this.#pending)
    try {
      // A client that is closed has flushed its files, and an evicted client's writes are recovered by the MDS.
      if (calls.stopped !== undefined) return
      await this.#client.run(init, options, async call => {
        await call.waitFor(pending)
        await this.#io.close(call)
      })
    } finally {
      void pending.then(() => this.#io.abandon())
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async #change(
    operation: string,
    syscall: string,
    options: CallOptions | undefined,
    work: (call: Call) => Promise<void>
  ): Promise<void> {
    return this.#run(operation, syscall, args.parseOptions(options, args.callKinds, `handle.${operation}`), work)
  }

  async #run<T>(
    operation: string,
    syscall: string,
    options: CallOptions,
    work: (call: Call) => Promise<T>,
    continues = false
  ): Promise<T> {
    const init = { operation: `handle.${operation}`, syscall, path: this.#path, continues }
    if (this.#closed !== undefined) throw new CephFsError(Errno.EBADF, init, { reason: 'file closed' })
    const result = this.#client.run(init, options, work)
    this.#pending.add(result)
    try {
      return await result
    } finally {
      this.#pending.delete(result)
    }
  }

  /** Runs `work` after the earlier calls that use the position. */
  #inTurn<T>(call: Call, work: () => Promise<T>): Promise<T> {
    const previous = this.#lastSequential
    const result = call.waitFor(previous).then(work)
    this.#lastSequential = Promise.allSettled([previous, result]).then(() => undefined)
    return result
  }

  #source(
    operation: string,
    syscall: string,
    options: CallOptions & { autoClose?: boolean | undefined }
  ): StreamSource {
    const run: StreamSource['run'] = work => this.#run(operation, syscall, options, work, syscall === 'write')
    return {
      path: this.#path,
      open: () => run(call => this.#inTurn(call, () => Promise.resolve({ io: this.#io, position: this.#position }))),
      run,
      advance: position => (this.#position = position),
      release: () => {
        // A write stream has flushed before it finishes, so this close has nothing to report.
        if (options.autoClose !== false) this.close().catch(() => undefined)
      }
    }
  }
}
