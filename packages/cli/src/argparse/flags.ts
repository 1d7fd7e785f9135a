import { UsageError } from '../errors.js'
import type { LogLevel } from '@cephwire/mon-client'

/** Flags with a value, by their names in {@link Flags}. */
const valued = {
  inFile: ['-i', '--in-file'],
  outFile: ['-o', '--out-file'],
  setUser: ['--setuser'],
  setGroup: ['--setgroup'],
  conf: ['-c', '--conf'],
  id: ['--id', '--user'],
  name: ['--name', '-n'],
  cluster: ['--cluster'],
  adminSocket: ['--admin-daemon'],
  watchChannel: ['-W', '--watch-channel'],
  format: ['-f', '--format'],
  daemonOutputFile: ['--daemon-output-file'],
  connectTimeout: ['--connect-timeout'],
  period: ['--period', '-p'],
  msMode: ['--ms-mode'],
  proxy: ['--proxy']
} as const

/** Flags without a value. */
const switches = {
  completion: ['--completion'],
  help: ['-h', '--help'],
  status: ['-s', '--status'],
  watch: ['-w', '--watch'],
  debug: ['--watch-debug'],
  info: ['--watch-info'],
  sec: ['--watch-sec'],
  warn: ['--watch-warn'],
  error: ['--watch-error'],
  version: ['--version', '-v'],
  verbose: ['--verbose'],
  concise: ['--concise'],
  block: ['--block']
} as const

export const spellings = { ...valued, ...switches }
export type FlagName = keyof typeof spellings

export const flagNames = Object.keys(spellings) as readonly FlagName[]

export function takesValue(name: FlagName): name is keyof typeof valued {
  return Object.hasOwn(valued, name)
}

/** Levels of the cluster log. Each has a flag. */
export const logLevels = ['debug', 'info', 'sec', 'warn', 'error'] as const satisfies readonly LogLevel[]

/** Values of -f. */
export const formats = ['json', 'json-pretty', 'xml', 'xml-pretty', 'plain', 'yaml'] as const
export type Format = (typeof formats)[number]

export function isJson(format: Format | undefined): boolean {
  return format === 'json' || format === 'json-pretty'
}

/** Values of --ms-mode. */
export const msModes = ['legacy', 'crc', 'secure', 'prefer-crc', 'prefer-secure'] as const

/** What -w, -W and --watch-… ask for. */
interface WatchFlags {
  readonly level: LogLevel
  /** `*` for all. */
  readonly channel: string
}

/** The flags for this program. Others belong to the configuration or to the command. */
export interface Flags {
  readonly help: boolean
  readonly version: boolean
  readonly verbose: boolean
  readonly status: boolean
  /** Whether to print the words that can follow, instead of running the command. */
  readonly completion: boolean
  /** Whether to wait until a scrub has finished. */
  readonly block: boolean
  readonly watch: WatchFlags | undefined
  /** The socket of a daemon that gets the command. */
  readonly adminSocket: string | undefined
  readonly inFile: string | undefined
  readonly outFile: string | undefined
  /** Owner of the file of -o. */
  readonly setUser: string | undefined
  readonly setGroup: string | undefined
  /** A file on the daemon's host where the daemon writes its output. */
  readonly daemonOutputFile: string | undefined
  readonly format: Format | undefined
  readonly msMode: (typeof msModes)[number] | undefined
  /** URL of a SOCKS5 proxy, or `none` to ignore ALL_PROXY. May contain a password. */
  readonly proxy: string | undefined
  /** Seconds. */
  readonly connectTimeout: number | undefined
  /** Seconds between two runs of a polling command. Without a positive number it runs once. */
  readonly period: number
  /** Flags about the cluster and the client's name, for parseCephArgs(). */
  readonly connection: readonly string[]
  /** All other words in order, with `--` and everything after it. */
  readonly rest: readonly string[]
}

/** Flags for parseCephArgs(). For `ceph`, --name wins over --id wherever it stands, so it comes later. */
const connecting: readonly FlagName[] = ['conf', 'id', 'name', 'cluster']

/**
 * Takes this program's flags out of a command line. If a flag is given twice, the last one counts.
 *
 * @throws UsageError
 */
export function parseFlags(args: readonly string[]): Flags {
  const { given, rest } = takeFlags(args)
  const last = (name: FlagName): string | undefined => given.findLast(flag => flag.name === name)?.value
  const has = (name: FlagName): boolean => last(name) !== undefined
  return {
    help: has('help'),
    version: has('version'),
    verbose: given.findLast(({ name }) => name === 'verbose' || name === 'concise')?.name === 'verbose',
    status: has('status'),
    completion: has('completion'),
    block: has('block'),
    watch: watchFlags(has, last('watchChannel')),
    adminSocket: last('adminSocket'),
    inFile: last('inFile'),
    outFile: last('outFile'),
    setUser: last('setUser'),
    setGroup: last('setGroup'),
    daemonOutputFile: last('daemonOutputFile'),
    format: oneOf('format', formats, last('format')),
    msMode: msModeOf(given),
    proxy: last('proxy'),
    connectTimeout: number('connectTimeout', 'int', /^\d{1,9}$/, last('connectTimeout')),
    period: number('period', 'float', /^[+-]?(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?$/i, last('period')) ?? 1,
    connection: connecting.flatMap(name => (has(name) ? [`--${name}=${last(name)!}`] : [])),
    rest
  }
}

/** Returns the names of the flags on a command line. @throws UsageError */
export function givenFlags(args: readonly string[]): readonly FlagName[] {
  return takeFlags(args).given.map(({ name }) => name)
}

/** Returns the last --ms-mode. No later mode replaces `secure`, which may come from CEPH_ARGS. */
function msModeOf(given: readonly Given[]): Flags['msMode'] {
  const modes = given.filter(({ name }) => name === 'msMode').map(({ value }) => oneOf('msMode', msModes, value))
  return modes.includes('secure') ? 'secure' : modes.at(-1)
}

function watchFlags(has: (name: FlagName) => boolean, channel: string | undefined): WatchFlags | undefined {
  const level = logLevels.findLast(has)
  if (level === undefined && !has('watch') && (channel ?? '') === '') return undefined
  return { level: level ?? 'info', channel: channel || 'cluster' }
}

function oneOf<T extends string>(name: FlagName, known: readonly T[], value: string | undefined): T | undefined {
  const found = known.find(one => one === value)
  if (value === undefined || found !== undefined) return found
  throw wrong(name, `invalid choice: '${value}' (choose from '${known.join("', '")}')`)
}

function number(name: FlagName, type: string, pattern: RegExp, value: string | undefined): number | undefined {
  if (value === undefined || pattern.test(value)) return value === undefined ? undefined : Number(value)
  throw wrong(name, `invalid ${type} value: '${value}'`)
}

/** In the words of Python's argparse: `argument -f/--format: …` */
function wrong(name: FlagName, what: string): UsageError {
  return new UsageError(`argument ${spellings[name].join('/')}: ${what}`)
}

const bySpelling: ReadonlyMap<string, FlagName> = new Map(
  flagNames.flatMap(name => spellings[name].map(spelling => [spelling, name] as const))
)

/** A word that is a flag. */
interface Found {
  readonly name: FlagName
  /** Text in the same word: `json` in `-fjson` and `--format=json`. */
  readonly value: string | undefined
  /** Whether that text may be more switches: `-sv`. */
  readonly bundle: boolean
}

interface Given {
  readonly name: FlagName
  readonly value: string
}

/**
 * Reads flags like Python's argparse, which `ceph` uses: they can stand anywhere, with the value in the same word or in
 * the next one. Switches can be bundled and long flags shortened. `--` ends the flags.
 */
function takeFlags(words: readonly string[]): { readonly given: readonly Given[]; readonly rest: readonly string[] } {
  const given: Given[] = []
  const dashes = words.indexOf('--')
  const end = dashes < 0 ? words.length : dashes
  const rest: string[] = []
  for (let i = 0; i < end; i++) {
    let found = findFlag(words[i]!)
    if (found === undefined) rest.push(words[i]!)
    while (found !== undefined) {
      const { name, value, bundle }: Found = found
      found = undefined
      if (!takesValue(name)) {
        given.push({ name, value: '' })
        if (value === undefined) continue
        const next = bundle ? bySpelling.get(`-${value[0]!}`) : undefined
        if (next === undefined) throw wrong(name, `ignored explicit argument '${value}'`)
        found = { name: next, value: value.length > 1 ? value.slice(1) : undefined, bundle }
      } else if (value !== undefined) {
        given.push({ name, value })
      } else {
        if (i + 1 >= end || looksLikeFlag(words[i + 1]!)) throw wrong(name, 'expected one argument')
        given.push({ name, value: words[++i]! })
      }
    }
  }
  return { given, rest: [...rest, ...words.slice(end)] }
}

/** Flags that `ceph` does not have. They must be spelled out, so that its abbreviations stay unambiguous. */
const unabbreviated: readonly FlagName[] = ['msMode', 'proxy']

function findFlag(word: string): Found | undefined {
  if (!word.startsWith('-') || word === '-') return undefined
  const exact = bySpelling.get(word)
  if (exact !== undefined) return { name: exact, value: undefined, bundle: false }
  const equals = word.indexOf('=')
  const flag = equals < 0 ? word : word.slice(0, equals)
  const value = equals < 0 ? undefined : word.slice(equals + 1)
  const named = equals < 0 ? undefined : bySpelling.get(flag)
  if (named !== undefined) return { name: named, value, bundle: false }
  if (!word.startsWith('--')) {
    const short = bySpelling.get(word.slice(0, 2))
    return short && { name: short, value: word.slice(2), bundle: true }
  }
  const longer = [...bySpelling].filter(
    ([spelling, name]) => !unabbreviated.includes(name) && spelling.startsWith(flag)
  )
  if (longer.length > 1) {
    throw new UsageError(`ambiguous option: ${word} could match ${longer.map(([spelling]) => spelling).join(', ')}`)
  }
  const [only] = longer
  return only && { name: only[1], value, bundle: false }
}

/** Numbers and text with spaces are values, even if they start with a dash. */
function looksLikeFlag(word: string): boolean {
  if (!word.startsWith('-') || word === '-') return false
  return findFlag(word) !== undefined || !/^-\d+$|^-\d*\.\d+$|\s/.test(word)
}

/**
 * Adds the words of CEPH_ARGS. As for `ceph` they come last, so they win. They stay before `injectargs` and `--`, after which
 * `--ms-mode secure` or `--id` would be an argument of the command, and have no effect on the connection. `--proxy`
 * is the exception: it is not a flag of `ceph`, and the environment must not take a command off the proxy that it names.
 */
export function withCephArgs(argv: readonly string[], cephArgs = ''): readonly string[] {
  const words = cephArgs.split(/\s+/).filter(word => word !== '')
  const more = words.filter((word, i) => !word.includes('--admin-socket') && words[i - 1] !== '--admin-socket')
  const end = argv.findIndex(word => word === 'injectargs' || word === '--')
  const at = end < 0 ? argv.length : end
  const proxy = more.length === 0 ? undefined : takeFlags(argv).given.findLast(({ name }) => name === 'proxy')
  return argv.toSpliced(at, 0, ...more, ...(proxy === undefined ? [] : [`--proxy=${proxy.value}`]))
}
