import { encodeByteString } from '@cephwire/codec'
import { writeData, writeUnlessClosed } from '../io.js'
import { forTerminal } from '../terminal/escape.js'
import { ToolError } from '../tool-error.js'
import type { Pool, Rados, Striper } from '@cephwire/rados'
import type { Io, Output } from '../io.js'
import type { RadosFlags } from './arguments.js'

/** Context passed to a `rados` subcommand: the connected client, arguments, flags and streams. */
export interface RadosContext {
  readonly rados: Rados
  /** Positional arguments of a `rados` subcommand. Their number has already been checked against its synopsis. */
  readonly args: readonly string[]
  readonly flags: RadosFlags
  readonly io: Io
  /** Options to pass to every op, so that ^C aborts it. */
  readonly op: { readonly signal: AbortSignal }
}

/** Context passed to a `rados` subcommand that requires `-p POOL`. */
export interface PoolContext extends RadosContext {
  /** Pool that a `rados` subcommand operates on, with the namespace, locator key and snapshot from the command line. */
  readonly pool: Pool
  /** Target of object I/O: the pool itself, or a Striper over it with `--striper`. */
  readonly objects: Pool | Striper
}

/**
 * Returns whether a `rados` command applies to all namespaces. True if `--all` is given without `-N` or `--default`.
 */
export const isAllNamespaces = (flags: RadosFlags): boolean =>
  flags.all === true && flags.default !== true && flags.namespace === undefined

/** Prints cluster output on stdout, ignoring EPIPE. Control characters are escaped only if stdout is a terminal. */
export async function print(io: Io, output: string | Uint8Array): Promise<void> {
  await printUnlessClosed(io, output)
}

/** Prints cluster output on stdout, and returns false if the reader has closed the pipe. */
export function printUnlessClosed({ stdout }: Io, output: string | Uint8Array): Promise<boolean> {
  return writeUnlessClosed(stdout, printable(stdout, output))
}

/**
 * Prints data that must not be truncated. Control characters are escaped only on a terminal.
 * @throws OutputError if the write fails for any reason, including EPIPE
 */
export function printData({ stdout }: Io, output: string | Uint8Array): Promise<void> {
  return writeData(stdout, printable(stdout, output))
}

const printable = (stdout: Output, output: string | Uint8Array): string | Uint8Array =>
  stdout.isTTY === true ? forTerminal(stdout, output) : bytesOf(output)

/** Encodes output as bytes, preserving object names that are not valid UTF-8. */
const bytesOf = (output: string | Uint8Array): Uint8Array =>
  typeof output === 'string' ? encodeByteString(output) : output

const units = ['', 'K', 'M', 'G', 'T', 'P', 'E']

/**
 * Parses a size flag such as `4096` or `4M`, or returns `defaultValue` if the flag is absent.
 * @throws ToolError for an invalid size
 */
export function parseSize(name: string, text: string | undefined, defaultValue: number): number {
  if (text === undefined) return defaultValue
  const [, digits, unit = ''] = /^(\d{1,15})(?:([KMGTPE])i?)?B?$/.exec(text) ?? []
  const size = Number(digits) * 1024 ** units.indexOf(unit)
  if (digits === undefined || !Number.isSafeInteger(size)) throw new ToolError(`Invalid value for ${name}: '${text}'`)
  return size
}

/**
 * Parses a positional argument as a non-negative integer.
 * @throws ToolError for any other text
 */
export function parseInteger(name: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new ToolError(`Invalid value for ${name}: '${text}'`)
}

/** Timeout in milliseconds for releasing watches and locks at the end of a command. */
const CLOSE_TIMEOUT_MS = 2000

/**
 * Closes the RADOS client at the end of a command, with a short timeout. A successful command has already awaited its
 * writes, so the timeout can abandon ops only after an error or ^C.
 */
export const closeRados = (rados: Rados): Promise<void> => rados.close({ timeout: CLOSE_TIMEOUT_MS })
