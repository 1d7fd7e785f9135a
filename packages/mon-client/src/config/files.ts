import { isUtf8 } from 'node:buffer'
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs'
import { ConfigError } from '../errors.js'
import { parseCephConf } from './ceph-conf.js'
import { expandMeta, refuseMisplacedKey } from './values.js'
import type { CephConf } from './ceph-conf.js'
import type { MetaVariables } from './values.js'

/** Where Ceph looks for its configuration: CEPH_CONF_FILE_DEFAULT, without the paths of daemons. The first file counts. */
export const DEFAULT_CONF_PATHS = '/etc/ceph/$cluster.conf,$home/.ceph/$cluster.conf,$cluster.conf'

export interface ConfSearch {
  /** Undefined when none exists and none was asked for. */
  readonly conf: CephConf | undefined
  /** The files that were looked for, up to the one that was found. */
  readonly tried: readonly string[]
}

/** A list of files as Ceph splits it: their names may have spaces. */
export const splitPaths = (text: string): readonly string[] =>
  text
    .split(/[;,]/)
    .map(path => path.trim())
    .filter(path => path !== '')

/**
 * Reads the first file that exists.
 *
 * @param paths with commas or semicolons between them
 * @param asked who asked for these paths, for the message; undefined for the default paths, which need not exist
 * @throws ConfigError if a file cannot be read, or if none of the paths that were asked for exists
 */
export function findCephConf(paths: string, asked: string | undefined, meta: MetaVariables): ConfSearch {
  const tried: string[] = []
  for (const path of splitPaths(paths)) {
    const file = expandMeta(path, meta)
    refuseMisplacedKey('conf', file, asked ?? 'default')
    tried.push(file)
    try {
      return { conf: readCephConf(file), tried }
    } catch (error) {
      if (!isMissing(error)) throw error
    }
  }
  if (asked === undefined) return { conf: undefined, tried }
  throw new ConfigError(`No such configuration file: ${tried.join(', ')} (given by ${asked})`, {
    ...(tried.length === 1 ? { file: tried[0]! } : {})
  })
}

/** `zone1` of `/etc/ceph/zone1.conf`; undefined for a file that is not named so. */
export function clusterNameOf(path: string): string | undefined {
  return /(?:^|[\\/])([^\\/]+)\.conf$/.exec(path)?.[1]
}

/** Bytes of a ceph.conf; a longer one is refused (docs/limits.md). */
export const MAX_CONF_BYTES = 1024 * 1024

/**
 * Reads and parses a ceph.conf. A character device such as /dev/null counts as an empty file, as in Ceph.
 *
 * @throws ConfigError with the file, and the line where there is one; its `cause` has the `code` of Node, ENOENT for a
 * file that does not exist
 */
export function readCephConf(path: string): CephConf {
  const bytes = readSmallFile(path, { what: 'configuration file', maxBytes: MAX_CONF_BYTES })
  return parseCephConf(decode(bytes, path), path)
}

function decode(bytes: Uint8Array, path: string): string {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  if (isUtf8(text)) return text.toString()
  const lines = text.toString('latin1').split('\n')
  const bad = lines.findIndex(line => !isUtf8(Buffer.from(line, 'latin1')))
  throw new ConfigError('Not UTF-8', { file: path, line: bad + 1 })
}

/** Opens without waiting for the other end of a FIFO; Windows has no such flag, and no FIFO. */
const OPEN_FLAGS = constants.O_RDONLY | ((constants as { O_NONBLOCK?: number }).O_NONBLOCK ?? 0)

interface SmallFileOptions {
  /** For messages: `keyring`. */
  readonly what: string
  /** A larger file is refused. */
  readonly maxBytes: number
}

/**
 * The bytes of a file that a person wrote: never waits, never reads more than `maxBytes`. A character device such as
 * /dev/null counts as an empty file, as in Ceph.
 *
 * It reads on the spot, which takes microseconds. Node's thread pool takes longer to start than the file takes to read.
 *
 * @throws ConfigError with the file; its `cause` has the `code` of Node, ENOENT for a file that does not exist
 */
export function readSmallFile(path: string, options: SmallFileOptions): Uint8Array {
  let file: number | undefined
  try {
    file = openSync(path, OPEN_FLAGS)
    return readAll(file, path, options)
  } catch (error) {
    if (error instanceof ConfigError) throw error
    throw new ConfigError(`Cannot read the ${options.what}: ${reason(error)}`, { file: path, cause: error })
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

function readAll(file: number, path: string, { what, maxBytes }: SmallFileOptions): Uint8Array {
  const stats = fstatSync(file)
  if (stats.isCharacterDevice()) return new Uint8Array(0)
  if (stats.isDirectory()) throw new ConfigError(`The ${what} is a directory`, { file: path })
  if (!stats.isFile()) throw new ConfigError(`The ${what} is not a regular file`, { file: path })
  // The size from stat is not enough: the file may grow, and files of /proc have the size 0.
  // With a buffer of its own: V8 would copy a small array on its heap, and the caller could not erase the copies.
  let bytes = new Uint8Array(new ArrayBuffer(Math.min(stats.size, maxBytes) + 1))
  let length = 0
  for (;;) {
    const room = bytes.length - length
    const bytesRead = readSync(file, bytes, length, room, null)
    length += bytesRead
    if (length > maxBytes) throw new ConfigError(`The ${what} is larger than ${maxBytes} bytes`, { file: path })
    // Less than was asked for is the end of a file on a disk, but not of one in /proc.
    if (bytesRead === 0 || (bytesRead < room && stats.size > 0)) return bytes.subarray(0, length)
    if (length === bytes.length) {
      const larger = new Uint8Array(Math.min(bytes.length * 2, maxBytes + 1))
      larger.set(bytes)
      bytes.fill(0)
      bytes = larger
    }
  }
}

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EACCES: 'permission denied',
  EPERM: 'permission denied',
  ELOOP: 'too many symbolic links',
  ENOTDIR: 'a part of its path is not a directory'
}

function reason(error: unknown): string {
  const code = (error as NodeJS.ErrnoException).code ?? 'unknown error'
  return reasons[code] ?? code
}

/** Whether a file was not read because it does not exist. */
export function isMissing(error: unknown): boolean {
  return error instanceof ConfigError && (error.cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT'
}

/** Whether a file is missing or out of this user's reach. */
export function didNotOpen({ cause }: ConfigError): boolean {
  return Object.hasOwn(reasons, (cause as NodeJS.ErrnoException | undefined)?.code ?? '')
}
