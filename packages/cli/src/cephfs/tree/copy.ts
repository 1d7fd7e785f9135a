/*
  Copying and synchronizing trees between two file systems

  No write can escape the destination: each path is a directory that this copy has created, or has seen with lstat(), plus
  one checked name. Such a path remains a directory, because the copy replaces entries only by rename(), which cannot put a
  symbolic link in the place of a directory, and because it deletes in a directory only before it copies into it. Of
  two names that are equal in the destination, the second is refused.
*/
import { Errno } from '@cephwire/codec'
import { forEachConcurrent, RwLock } from '@cephwire/internal'
import { ToolError } from '../../tool/error.js'
import { changedError, childPath, ifExists, joinPath, notDirectoryError, typeOf } from './file-system.js'
import { READ_BYTES, SMALL_FILE_BYTES } from './local.js'
import { replaceFile, replaceWith } from './replace.js'
import { concernsOneFile, FILE_CONCURRENCY, removeTree, Semaphore } from './walk.js'
import type { Entry, Extent, FileStats, FileSystem, SourceFile } from './file-system.js'
import type { Target } from './replace.js'
import type { Walk } from './walk.js'

/** Number of files larger than one read that are copied at a time. Each has several reads and writes in memory. */
const LARGE_FILE_CONCURRENCY = 4
/** Number of medium-sized files that are copied at a time. Each may be in memory as a whole. */
const MEDIUM_FILE_CONCURRENCY = 32
/** Mtimes that differ by less than this count as equal, because file systems round them differently. */
const MTIME_TOLERANCE_MS = 1
/** Bits of the mode that are copied. Setuid, setgid and sticky are not among them. */
const PERMISSION_BITS = 0o777

export type Action = 'copy' | 'mkdir' | 'delete'

export interface CopyOptions {
  readonly source: FileSystem
  readonly destination: FileSystem
  readonly walk: Walk
  /** Whether to skip files with the same size and mtime, and symbolic links with the same target. */
  readonly skipUnchanged?: boolean
  /** Whether to delete the entries of the destination that the source lacks, or has with another type. */
  readonly delete?: boolean
  /** Whether only to report the changes. */
  readonly dryRun?: boolean
  /** Called after each change of the destination. */
  readonly onChange?: (action: Action, path: string) => Promise<void>
}

/** An entry of the source, with its path there and its name in the destination. */
export interface Source extends Entry {
  /** Path of the entry. Default: its name in the directory that was listed. */
  readonly path?: string
}

interface Directories {
  readonly from: string
  readonly to: string
  /** Whether this copy has created the destination, which therefore has no old entries. */
  readonly isNew: boolean
  /** Path of a destination that has existed before, without symbolic links. */
  readonly realPath: string | undefined
}

const refusal = (message: string, exitCode: number): ToolError => new ToolError(message, { exitCode })

/** Code points that HFS+ ignores in names. */
const IGNORED = /[\u200c-\u200f\u202a-\u202e\u206a-\u206f\ufeff]/g

/** Returns a key that is equal for the names that a case-insensitive disk treats as equal. */
const fold = (name: string): string => name.replace(IGNORED, '').normalize('NFD').toLowerCase().toUpperCase()

/** Returns whether an entry of the destination has to be deleted before a source of this type can take its place. */
function conflictsWith(existing: FileStats, source: FileStats): boolean {
  const type = typeOf(existing)
  return typeOf(source) === 'directory' ? type !== 'directory' : type !== 'file' && type !== 'symlink'
}

const isSameVersion = (a: FileStats, b: FileStats): boolean =>
  a.ino === b.ino && a.size === b.size && a.mtimeMs === b.mtimeMs

const isCopyable = (stats: FileStats): boolean => ['file', 'directory', 'symlink'].includes(typeOf(stats))

/** One copy of files and trees. Errors of single files go to the Walk, and the methods throw the others. */
export class TreeCopy {
  /** Running totals. `files` counts the copied files and symbolic links, and `bytes` includes holes. */
  readonly totals = { files: 0, bytes: 0, directories: 0, unchanged: 0, unchangedBytes: 0, deleted: 0 }
  readonly #options: CopyOptions
  readonly #mediumFiles = new Semaphore(MEDIUM_FILE_CONCURRENCY)
  readonly #largeFiles = new Semaphore(LARGE_FILE_CONCURRENCY)
  /** Lock that a file takes exclusively if the destination has no space for the temporary files of several. */
  readonly #space = new RwLock()
  #freeBytes: Promise<number> | undefined
  /** Total size of the files that had no old version. */
  #addedBytes = 0

  constructor(options: CopyOptions) {
    this.#options = options
  }

  /** Copies files and directories into an existing directory. */
  async copyInto(sources: readonly Required<Source>[], directory: string): Promise<void> {
    const realPath = await this.#options.destination.realpath?.(directory)
    await this.#copyEntries(sources, { from: '', to: directory, isNew: false, realPath }, true)
  }

  /**
   * Copies the content of one directory into another, which is created if it is missing. The two paths themselves may be
   * symbolic links.
   */
  async copyContent(from: string, to: string): Promise<void> {
    const { source, destination } = this.#options
    const stats = await source.stat(from)
    if (typeOf(stats) !== 'directory') throw notDirectoryError(from)
    const existing = await ifExists(destination.stat(to))
    if (existing !== undefined && typeOf(existing) !== 'directory') throw notDirectoryError(to)
    const realPath = existing && (await destination.realpath?.(to))
    await this.#copyDirectory({ from, to, isNew: existing === undefined, realPath }, stats)
  }

  async #copyDirectory(directories: Directories, stats: FileStats): Promise<void> {
    const { source, destination, dryRun = false } = this.#options
    const { from, to, isNew } = directories
    if (isNew) {
      // The owner must be able to fill the directory, also in a later sync.
      if (!dryRun) await destination.mkdir(to, (stats.mode & PERMISSION_BITS) | 0o700)
      this.totals.directories++
      await this.#options.onChange?.('mkdir', to)
    } else if (this.#options.delete === true) await this.#deleteExtraneous(directories, stats)
    await this.#copyEntries(source.list(from), directories, false)
    if (isNew && !dryRun) await destination.setMtime(to, stats.mtimeMs)
  }

  /** @param mayRepeat whether the same name may occur twice, which it cannot in a listing */
  async #copyEntries(
    entries: AsyncIterable<Source> | Iterable<Source>,
    directories: Directories,
    mayRepeat: boolean
  ): Promise<void> {
    const { source, destination, walk, dryRun = false } = this.#options
    const { from, to } = directories
    const folds = await destination.foldsNames(to, { dryRun })
    // Names are remembered only where they can collide, so that a huge directory needs no memory.
    const taken = folds || mayRepeat ? new Set<string>() : undefined
    await walk.forEach(
      entries,
      ({ name, path = joinPath(from, name) }) => `cannot copy ${path}`,
      async entry => {
        const path = childPath(destination, to, entry.name)
        const key = folds ? fold(entry.name) : entry.name
        if (taken?.has(key) === true) throw refusal(`another file is copied to ${path}`, Errno.EEXIST)
        taken?.add(key)
        await this.#copyEntry(entry, entry.path ?? childPath(source, from, entry.name), path, directories)
      }
    )
  }

  async #copyEntry(entry: Source, from: string, to: string, parent: Directories): Promise<void> {
    const { source, destination, dryRun = false } = this.#options
    // A listing can lag behind a chmod of another client. A file is examined again when it is open.
    const stats = (entry.isDirectory ? undefined : entry.stats) ?? (await source.lstat(from))
    const type = typeOf(stats)
    if (!isCopyable(stats)) throw refusal(`it is a ${type}`, Errno.EOPNOTSUPP)
    if ((type === 'directory') !== entry.isDirectory) throw changedError()
    let existing = parent.isNew ? undefined : await ifExists(destination.lstat(to))
    if (existing !== undefined && conflictsWith(existing, stats)) {
      if (!dryRun || this.#options.delete !== true) {
        throw refusal(`${to} is a ${typeOf(existing)}, which a ${type} does not replace`, Errno.EEXIST)
      }
      // A real run would have deleted it by now.
      existing = undefined
    }
    if (type === 'directory') {
      const realPath = existing && parent.realPath && joinPath(parent.realPath, entry.name)
      await this.#copyDirectory({ from, to, isNew: existing === undefined, realPath }, stats)
      // The paths below the directory would have followed a symbolic link that has taken its place.
      if (entry.path === undefined && typeOf(await source.lstat(from)) !== 'directory') throw changedError()
      return
    }
    if (existing !== undefined && (await this.#isUnchanged(entry, from, stats, to, existing))) {
      this.totals.unchanged++
      if (type === 'file') this.totals.unchangedBytes += stats.size
      return
    }
    if (existing !== undefined) await this.#checkInPlace(parent)
    const target = { fs: destination, directory: parent.to, path: to }
    if (dryRun) this.totals.bytes += type === 'file' ? stats.size : 0
    else if (type === 'file') await this.#copyFile(from, stats, target, existing)
    else await replaceWith(target, async temporary => destination.symlink(await source.readlink(from), temporary))
    this.totals.files++
    await this.#options.onChange?.('copy', to)
  }

  /** Throws if another client has moved a directory of the destination away, and has left a link in its place. */
  async #checkInPlace({ to, realPath }: Directories): Promise<void> {
    if (realPath === undefined || realPath === (await this.#options.destination.realpath?.(to))) return
    throw refusal(`${to} was moved`, Errno.ESTALE)
  }

  async #isUnchanged(entry: Entry, from: string, stats: FileStats, to: string, existing: FileStats): Promise<boolean> {
    const { source, destination, skipUnchanged = false } = this.#options
    if (!skipUnchanged || typeOf(stats) !== typeOf(existing)) return false
    if (typeOf(stats) === 'symlink') return (await source.readlink(from)) === (await destination.readlink(to))
    const matches = ({ size, mtimeMs }: FileStats): boolean =>
      size === existing.size &&
      Math.abs((destination.storedMtime?.(mtimeMs) ?? mtimeMs) - existing.mtimeMs) < MTIME_TOLERANCE_MS
    // A listing lacks the writes of a client that still has the file open.
    return matches(stats) && (entry.stats === undefined || matches(await source.lstat(from)))
  }

  async #copyFile(from: string, listed: FileStats, target: Target, existing: FileStats | undefined): Promise<void> {
    const { size } = listed
    const slots = size <= SMALL_FILE_BYTES ? undefined : size > READ_BYTES ? this.#largeFiles : this.#mediumFiles
    const copy = (): Promise<void> => this.#copyData(from, listed, target, existing)
    await slots?.acquire()
    try {
      // Temporary files that exceed a quota would also fail the writes of the other clients.
      const free =
        existing && (await (this.#freeBytes ??= target.fs.freeBytes?.(target.directory).catch(() => Infinity)))
      if (existing === undefined) this.#addedBytes += size
      if (size * (slots?.count ?? FILE_CONCURRENCY) > (free ?? Infinity) - this.#addedBytes)
        return await this.#space.exclusive(copy)
      await this.#space.shared(copy).catch((error: unknown) => {
        if (!['EDQUOT', 'ENOSPC'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
        return this.#space.exclusive(copy)
      })
    } finally {
      slots?.release()
    }
  }

  async #copyData(from: string, listed: FileStats, target: Target, existing: FileStats | undefined): Promise<void> {
    const { source, walk } = this.#options
    const isSmall = listed.size <= SMALL_FILE_BYTES
    walk.signal.throwIfAborted()
    let counted = 0
    const count = (bytes: number): void => {
      this.totals.bytes += bytes - counted
      counted = bytes
    }
    const file = await source.open(from)
    try {
      // A small file is read first, which saves the second stat unless the file has changed since it was listed.
      const content = isSmall ? await tryRead(file, listed.size) : undefined
      // The size in a listing may be stale while another client writes the file.
      const before = await file.stat()
      if (typeOf(before) !== 'file') throw changedError()
      // open() would have followed a symbolic link that has taken the place of the file.
      if (before.ino !== listed.ino && before.ino !== (await source.lstat(from)).ino) throw changedError()
      const isRead = content !== undefined && isSameVersion(before, listed)
      const finish = async (): Promise<FileStats> => {
        if (!isRead && !isSameVersion(await file.stat(), before)) throw changedError()
        return before
      }
      const extents = withProgress(isRead ? content : file.read(before.size), before.size, count)
      const mode = before.mode & PERMISSION_BITS
      await replaceFile(target, { mode, extents, finish, replaces: existing !== undefined }, walk.signal)
    } catch (error) {
      count(0)
      throw error
    } finally {
      await file.close()
    }
  }

  /**
   * Deletes the entries of one directory that the source does not have. The evidence is the ENOENT for that very name,
   * from a directory that can be listed and is still in its place. Absence from a listing is never the reason.
   */
  async #deleteExtraneous(directories: Directories, directory: FileStats): Promise<void> {
    const { from, to } = directories
    const { source, destination, walk, dryRun = false } = this.#options
    const onRemoved = async (path: string): Promise<void> => {
      this.totals.deleted++
      await this.#options.onChange?.('delete', path)
    }
    let listing: Promise<void> | undefined
    await walk.forEach(
      destination.list(to),
      ({ name }) => `not deleting ${joinPath(to, name)}`,
      async entry => {
        const path = childPath(destination, to, entry.name)
        const original = await ifExists(source.lstat(childPath(source, from, entry.name)))
        if (original !== undefined) {
          if (!isCopyable(original) || !conflictsWith(entry.stats ?? (await destination.lstat(path)), original)) return
        }
        await (listing ??= readToEnd(source.list(from), walk.signal))
        if ((await source.stat(from)).ino !== directory.ino) throw refusal(`${from} was replaced`, Errno.ESTALE)
        await this.#checkInPlace(directories)
        await removeTree({ fs: destination, walk, dryRun, onRemoved }, path, entry)
      }
    )
  }
}

/** Yields the extents of a file of `size` bytes, and reports the offset that has been reached. */
async function* withProgress(
  extents: AsyncIterable<Extent> | Iterable<Extent>,
  size: number,
  onProgress: (bytes: number) => void
): AsyncGenerator<Extent, void, undefined> {
  for await (const extent of extents) {
    const end = extent.offset + extent.data.length
    if (end > size) throw changedError()
    yield extent
    onProgress(end)
  }
  onProgress(size)
}

/** Returns the extents of a file, or undefined after an error. If the error persists, the next read reports it. */
async function tryRead(file: SourceFile, size: number): Promise<Extent[] | undefined> {
  const extents: Extent[] = []
  try {
    for await (const extent of file.read(size)) extents.push(extent)
    return extents
  } catch (error) {
    if (concernsOneFile(error)) return undefined
    throw error
  }
}

async function readToEnd(entries: AsyncIterable<Entry>, signal: AbortSignal): Promise<void> {
  await forEachConcurrent(entries, () => (signal.aborted ? Promise.reject(signal.reason as Error) : Promise.resolve()))
}
