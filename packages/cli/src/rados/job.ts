import { encodeByteString } from '@cephwire/codec'
import { writeData, writeIfRead } from '../io.js'
import { forTerminal } from '../terminal/escape.js'
import { RadosFailure } from './failure.js'
import type { Pool, Rados, Striper } from '@cephwire/rados'
import type { CommandLine } from '../client.js'
import type { Io, Output } from '../io.js'
import type { RadosFlags } from './arguments.js'

/** What a command of `rados` works with. */
export interface Job {
  readonly rados: Rados
  /** The words after the command's name: at least as many as its usage asks for. */
  readonly words: readonly string[]
  readonly flags: RadosFlags
  readonly io: Io
  /** For each operation: ^C ends it. */
  readonly op: { readonly signal: AbortSignal }
}

/** The same for a command that needs `-p`. */
export interface PoolJob extends Job {
  /** With the namespace, the locator and the snapshot of the flags. */
  readonly pool: Pool
  /** The same pool; with `--striper`, its striped objects. */
  readonly objects: Pool | Striper
}

/** `-N` and `--default` win against `--all`. */
export const isAllNamespaces = (flags: RadosFlags): boolean =>
  flags.all === true && flags.default !== true && flags.namespace === undefined

/** Prints text or bytes from the cluster: as they are, but escaped on a terminal. */
export async function print(io: Io, output: string | Uint8Array): Promise<void> {
  await printIfRead(io, output)
}

/** The same, but returns false when the reader has gone. */
export function printIfRead({ stdout }: Io, output: string | Uint8Array): Promise<boolean> {
  return writeIfRead(stdout, printable(stdout, output))
}

/** Like print(), for data that must arrive in full. @throws OutputError, also if the pipe is closed */
export function printData({ stdout }: Io, output: string | Uint8Array): Promise<void> {
  return writeData(stdout, printable(stdout, output))
}

const printable = (stdout: Output, output: string | Uint8Array): string | Uint8Array =>
  stdout.isTTY === true ? forTerminal(stdout, output) : bytesOf(output)

/** Names of objects need not be UTF-8. */
const bytesOf = (output: string | Uint8Array): Uint8Array =>
  typeof output === 'string' ? encodeByteString(output) : output

/** Milliseconds for one operation. */
const TIMEOUT = 30_000

/** The same, unless an option of the configuration says another time. @throws RadosFailure */
export function timeoutOf({ overrides }: CommandLine): number {
  const seconds = overrides.findLast(({ option }) => option === 'rados_osd_op_timeout')?.value
  const timeout = seconds === undefined ? TIMEOUT : Number(seconds) * 1000
  if (timeout >= 0) return timeout
  throw new RadosFailure('--rados-osd-op-timeout takes seconds')
}

const units = ['', 'K', 'M', 'G', 'T', 'P', 'E']

/** The number of a flag, such as `4096` or `4M`. @throws RadosFailure */
export function sizeOf(name: string, text: string | undefined, otherwise: number): number {
  if (text === undefined) return otherwise
  const [, digits, unit = ''] = /^(\d{1,15})(?:([KMGTPE])i?)?B?$/.exec(text) ?? []
  const size = Number(digits) * 1024 ** units.indexOf(unit)
  if (digits === undefined || !Number.isSafeInteger(size))
    throw new RadosFailure(`Invalid value for ${name}: '${text}'`)
  return size
}

/** A whole number among the words. @throws RadosFailure */
export function numberOf(name: string, text: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text)
  throw new RadosFailure(`Invalid value for ${name}: '${text}'`)
}

/** Milliseconds for watches and locks to be cleaned up at the end of a command. */
const CLOSE_TIMEOUT_MS = 2000

/** Closes the client. A command awaits its own writes, so ops that remain after an error or ^C are not worth a long wait. */
export const closeRados = (rados: Rados): Promise<void> => rados.close({ timeout: CLOSE_TIMEOUT_MS })
