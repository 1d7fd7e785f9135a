import { formatEntityAddr } from '@cephwire/codec'
import { MessengerError } from '@cephwire/messenger'
import { messageOf } from '../errors.js'
import type { EntityAddr } from '@cephwire/codec'

/** What doctor checks, in the order of its report. */
export type CheckName =
  | 'node'
  | 'configuration'
  | 'mon-host'
  | 'keyring'
  | 'proxy'
  | 'monitor'
  | 'connection-mode'
  | 'authentication'
  | 'session'
  | 'fsid'
  | 'monmap'
  | 'quorum'
  | 'caps'
  | 'clocks'
  | 'versions'
  | 'manager'
  | 'osds'
  | 'health'

export type CheckResult = 'ok' | 'warning' | 'failed' | 'skipped'

/** One finding: what was seen, what it means and what to do. It never contains a secret. */
export interface Check {
  readonly check: CheckName
  /** The address, when several are checked. */
  readonly subject?: string
  readonly result: CheckResult
  /** A name for the problem, for programs: `wrong-fsid`. */
  readonly problem?: string
  readonly seen: string
  /** Details, a line each. */
  readonly evidence?: readonly string[]
  readonly meaning?: string
  /** What to do, a line each. Commands and lines of files are indented by two spaces. */
  readonly advice?: readonly string[]
}

/** A problem, without the name of the check and its result. */
export type Trouble = Omit<Check, 'check' | 'result'> & Required<Pick<Check, 'problem' | 'meaning' | 'advice'>>

export function ok(check: CheckName, seen: string, more: Pick<Check, 'subject' | 'evidence'> = {}): Check {
  return { check, result: 'ok', seen, ...more }
}

export function skipped(check: CheckName, seen: string, more: Pick<Check, 'subject'> = {}): Check {
  return { check, result: 'skipped', seen, ...more }
}

export function warning(check: CheckName, trouble: Trouble): Check {
  return { check, result: 'warning', ...trouble }
}

export function failed(check: CheckName, trouble: Trouble): Check {
  return { check, result: 'failed', ...trouble }
}

/** `3 monitors`, `1 monitor` */
export function count(n: number, what: string): string {
  return `${n} ${what}${n === 1 ? '' : what.endsWith('s') ? 'es' : 's'}`
}

/** `a, b and c` */
export function joined(words: readonly string[]): string {
  return words.length < 2 ? words.join('') : `${words.slice(0, -1).join(', ')} and ${words.at(-1)!}`
}

/** An address as in mon_host: `v2:10.0.0.1:3300`. */
export function address(addr: EntityAddr): string {
  return formatEntityAddr(addr).replace(/\/0$/, '')
}

/** The message of an error, without the address and phase of the connection. The report shows those elsewhere. */
export function reason(error: unknown): string {
  return messageOf(error).replace(/ \(v[12]:[^()]*, [A-Z_0-9]+\).*$/s, '')
}

/** The code of a connection error: `ERR_CEPH_MSGR_CON_MODE`; empty for others. */
export function errorCode(error: unknown): string {
  return error instanceof MessengerError ? error.code : ''
}

const ciphers: readonly string[] = ['none', 'aes', 'aes256k']

/** The name of a CEPH_CRYPTO_* number: `aes` */
export function cipherName(type: number): string {
  return ciphers[type] ?? `type ${type}`
}

/** Where a value of the configuration comes from, in words. */
export function source(from: string | undefined): string {
  return from === undefined || from === 'default' ? 'the default' : from === 'options' ? 'the command line' : from
}

/** A word that can be copied into a shell, quoted if necessary. */
export function shellWord(text: string): string {
  return /^[\w.@:/-]+$/.test(text) ? text : quoted(text)
}

export function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`
}
