import { CephError, errnoNumber, errnoText, isError } from '@cephwire/codec'
import { escapeLine } from './terminal/escape.js'

/** `ERR_CEPH_CLI_USAGE`: the command line is wrong. */
export class UsageError extends CephError {
  override readonly code = 'ERR_CEPH_CLI_USAGE'
}

/** `ERR_CEPH_CLI_FILE`: a file on the command line cannot be used. */
export class FileError extends CephError {
  override readonly code = 'ERR_CEPH_CLI_FILE'
}

/** `ERR_CEPH_CLI_PROXY`: the proxy is misconfigured, unreachable, or rejects the credentials. */
export class ProxyError extends CephError {
  override readonly code = 'ERR_CEPH_CLI_PROXY'
}

/** `ERR_CEPH_CLI_OUTPUT`: a write to stdout or stderr failed. */
export class OutputError extends CephError {
  override readonly code = 'ERR_CEPH_CLI_OUTPUT'
  /** Linux errno of the failure; EIO if it has none. */
  readonly errno: number

  constructor(cause: NodeJS.ErrnoException) {
    const errno = errnoNumber(cause.code ?? '')
    super(`Can't write the output: ${errno === undefined ? cause.message : errnoText(errno)}`, { cause })
    this.errno = errno ?? errnoNumber('EIO')!
  }
}

/** Options of the API that are flags here. Libraries speak of `the option msMode`. */
const flags: Readonly<Record<string, string>> = {
  connectTimeout: '--connect-timeout',
  key: '--key',
  keyfile: '--keyfile',
  keyring: '--keyring',
  monHost: '--mon-host',
  msMode: '--ms-mode'
}
const OPTION = new RegExp(`\\b[Tt]he option (${Object.keys(flags).join('|')})\\b`, 'g')

/** What an error says, with flags for the options that it speaks of. */
export function messageOf(error: unknown): string {
  const message = isError(error) ? withoutErrnoText(error) : String(error)
  return message.replace(OPTION, (_, name: string) => flags[name]!)
}

/** Returns the message without the text of strerror(3) that mon-client appends. `ceph` prints the errno's name only. */
export function withoutErrnoText(error: Error): string {
  const { message, errno } = error as Error & { readonly errno: number }
  const isAppended = ['command', 'target'].includes(kindOf(error)) && message.endsWith(` (${errnoText(errno)})`)
  return isAppended ? message.slice(0, message.lastIndexOf(' (')) : message
}

/**
 * Returns the key of an error in the tables of this file: a word for the classes whose code is an errno's name, otherwise the
 * code; '' for an error of another library. The classes are recognized by their fields, since importing them would load the client.
 */
export function kindOf(error: unknown): string {
  if (isInvalidOption(error)) return 'ERR_CEPH_CONFIG'
  if (!CephError.isCephError(error)) return ''
  if ('allowedMethods' in error) return 'auth'
  if ('errno' in error && 'status' in error) return 'command'
  return 'errno' in error && 'target' in error ? 'target' : error.code
}

/** Returns whether the client has refused an argument or option. For a user of the command line that is a ConfigError. */
export function isInvalidOption(error: unknown): error is Error & ConfigMistake {
  return isError(error) && ['TypeError', 'RangeError'].includes(error.name) && 'option' in error
}

/** Exit codes are those of `ceph`, which are mostly errno numbers. */
export const ExitCode = {
  Ok: 0,
  /** No session: no configuration, no keyring, or no monitor answers. */
  Failed: 1,
  /** Wrong flags. */
  Usage: 2,
  /** ^C: EINTR */
  Interrupted: 4,
  /** The cluster refuses the credentials: EACCES */
  PermissionDenied: 13,
  /** The cluster has no such command: EINVAL */
  InvalidCommand: 22,
  /** No answer to a command: ETIMEDOUT */
  TimedOut: 110
} as const

/** The fields of a ConfigError. The class itself would load the client. */
export interface ConfigMistake {
  readonly message: string
  readonly file?: string | undefined
  readonly option?: string | undefined
}

/** The message of a ConfigError as a user of the command line needs it: with flags, and no file twice. */
export function configMessage(error: ConfigMistake): string {
  const place = error.file ?? error.option
  const text = messageOf(error)
    .replace(/ \((?:given by )?options\)/, '')
    .replace(/^connect\(\): option /, 'Option ')
  if (place === undefined || !text.endsWith(` (${place})`)) return text
  const rest = text.slice(0, -` (${place})`.length)
  if (rest.split(/[\s"(),:]+/).includes(place)) return rest
  return Object.hasOwn(flags, place) ? `${rest} (${flags[place]!})` : text
}

/** What the program was doing when it failed. */
export type Stage = 'connect' | 'command'

interface Rule {
  readonly exitCode: number
  /** Stands in front of the error's message. */
  readonly say: string
}

const INITIALIZING = 'Error initializing cluster client'
const CONNECTING = 'Error connecting to the cluster'
const PERMISSION_DENIED = 'Permission denied'
const denied: Rule = { exitCode: ExitCode.PermissionDenied, say: 'Error EACCES' }

/** By kindOf(). */
const rules: Readonly<Record<string, Rule>> = {
  ERR_CEPH_CLI_USAGE: { exitCode: ExitCode.Usage, say: 'cephwire: error' },
  ERR_CEPH_ARGUMENT: { exitCode: ExitCode.Usage, say: 'cephwire: error' },
  ERR_CEPH_CLI_FILE: { exitCode: ExitCode.Failed, say: 'Error' },
  ERR_CEPH_CLI_PROXY: { exitCode: ExitCode.Failed, say: 'Error' },
  ERR_CEPH_CLI_OUTPUT: { exitCode: ExitCode.Failed, say: 'Error' },
  ERR_CEPH_COMMAND_DESCRIPTIONS: { exitCode: ExitCode.Failed, say: 'Error' },
  ERR_CEPH_CONFIG: { exitCode: ExitCode.Failed, say: INITIALIZING },
  target: { exitCode: ExitCode.Failed, say: INITIALIZING },
  ERR_CEPH_AUTH: { exitCode: ExitCode.Failed, say: INITIALIZING },
  ERR_CEPH_AUTH_KEYRING: { exitCode: ExitCode.Failed, say: INITIALIZING },
  ERR_CEPH_DNS: { exitCode: ExitCode.Failed, say: CONNECTING },
  ERR_CEPH_MON_HUNT: { exitCode: ExitCode.Failed, say: CONNECTING },
  ERR_CEPH_MON_SESSION: { exitCode: ExitCode.Failed, say: CONNECTING },
  ERR_CEPH_FSID_MISMATCH: { exitCode: ExitCode.Failed, say: CONNECTING },
  auth: denied
}

/** These count instead once there was a session. */
const commandRules: Readonly<Record<string, Rule>> = {
  ERR_CEPH_CONFIG: { exitCode: ExitCode.InvalidCommand, say: 'Error EINVAL' },
  target: { exitCode: ExitCode.InvalidCommand, say: 'Error EINVAL' },
  ERR_CEPH_MON_TIMEOUT: { exitCode: ExitCode.TimedOut, say: 'Error ETIMEDOUT' }
}

interface Failure {
  readonly exitCode: number
  /** For stderr. */
  readonly line: string
  /** Whether `cephwire doctor` can find out more: a monitor did not answer, or refused the credentials. */
  readonly needsDoctor: boolean
}

export function failureOf(error: unknown, stage: Stage): Failure {
  const rule = ruleOf(error, stage)
  const { exitCode, say } = rule
  const kind = kindOf(error)
  const message = kind === 'ERR_CEPH_CONFIG' ? configMessage(error as ConfigMistake) : messageOf(error)
  if (kind === 'command') {
    return { exitCode: -(error as { errno: number }).errno, line: escapeLine(`Error ${message}`), needsDoctor: false }
  }
  // Scripts look for the text of strerror(), which an error about a keyring without the entity's key does not have.
  const reason = rule === denied && !message.includes(PERMISSION_DENIED) ? `${PERMISSION_DENIED}: ${message}` : message
  return {
    exitCode,
    line: escapeLine(`${say}: ${reason}`),
    needsDoctor: rule === denied || say === CONNECTING || exitCode === ExitCode.TimedOut
  }
}

function ruleOf(error: unknown, stage: Stage): Rule {
  if (hasRefusal(error) || hasNoKey(error)) return denied
  const unknown = { exitCode: ExitCode.Failed, say: stage === 'connect' ? CONNECTING : 'Error' }
  const kind = kindOf(error)
  if (kind === '') return { ...unknown, say: 'Error' }
  const table = stage === 'command' && Object.hasOwn(commandRules, kind) ? commandRules : rules
  return (Object.hasOwn(table, kind) ? table[kind] : undefined) ?? unknown
}

/** Whether a monitor has refused the credentials. As for `ceph`, that matters more than others that did not answer. */
function hasRefusal(error: unknown): boolean {
  const attempts: unknown = (error as { readonly attempts?: unknown } | null)?.attempts
  if (!Array.isArray(attempts)) return false
  return attempts.some(attempt => {
    const cause: unknown = (attempt as { readonly error?: unknown } | null)?.error
    return kindOf(cause) === 'auth'
  })
}

/** Whether the keyring has no key for this entity. `ceph` treats that like a wrong key. */
function hasNoKey(error: unknown): boolean {
  return CephError.isCephError(error) && (error as { readonly missingEntity?: unknown }).missingEntity !== undefined
}
