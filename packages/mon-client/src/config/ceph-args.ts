import { checkOptions } from '@cephwire/internal'
import { ConfigError } from '../errors.js'
import { optionType, unknownOptionText } from './option-names.js'

/*
  Options of Ceph's command lines            src/common/ceph_argparse.cc ceph_argparse_early_args(),
                                             src/common/config.cc parse_argv(), parse_option()
*/

/** One option, and where it was given. */
export interface ConfigOverride {
  /** Ceph's name with underscores; `conf`, `cluster`, `name` and `id` are no options of a file. */
  readonly option: string
  readonly value: string
  /** For messages: `CEPH_ARGS`, `command line`. */
  readonly source: string
}

export interface ParsedCephArgs {
  /** In the order given: of two for one option the later counts. */
  readonly overrides: readonly ConfigOverride[]
  /** The other words in order, including `--` and everything after it. */
  readonly rest: readonly string[]
}

export interface CephArgsOptions {
  /** For messages and for `sources`. Default: `command line`. */
  readonly source?: string
}

/** The words of CEPH_ARGS: there is no quoting. */
export function splitCephArgs(text: string): readonly string[] {
  return text.split(/\s+/).filter(word => word !== '')
}

/** `-i` is not among them: to a client it is the input file. */
export const aliases: Readonly<Record<string, string>> = {
  '-c': 'conf',
  '--conf': 'conf',
  '--cluster': 'cluster',
  '-n': 'name',
  '--name': 'name',
  '--id': 'id',
  '--user': 'id',
  '-m': 'mon_host',
  '--mon_host': 'mon_host',
  '-k': 'keyring',
  '--keyring': 'keyring',
  '-K': 'keyfile',
  '--keyfile': 'keyfile',
  '-M': 'monmap',
  '--monmap': 'monmap',
  '--bind': 'public_addr'
}

/** Words that need no value and set an option. */
const switches: Readonly<Record<string, readonly [option: string, value: string]>> = {
  '--no_config_file': ['no_config_file', 'true'],
  '--no_mon_config': ['no_mon_config', 'true'],
  '--mon_config': ['no_mon_config', 'false']
}

/**
 * Picks the configuration options out of a command line. An option is recognized by its exact name in one of the supported
 * Ceph releases, in which dashes and underscores are equal. Its value follows after `=` or as the next argument.
 *
 * @throws ConfigError when an option has no value
 */
export async function parseCephArgs(args: readonly string[], options: CephArgsOptions = {}): Promise<ParsedCephArgs> {
  checkOptions(options, { source: 'string' }, 'parseCephArgs')
  const { source = 'command line' } = options
  const overrides: ConfigOverride[] = []
  const rest: string[] = []
  for (let i = 0; i < args.length; i++) {
    const word = args[i]!
    if (word === '--') {
      rest.push(...args.slice(i))
      break
    }
    const parsed = word.startsWith('-') ? await parseFlag(word) : undefined
    if (parsed === undefined) {
      rest.push(word)
      continue
    }
    const { option, isBoolean } = parsed
    const next = args[i + 1]
    let { value } = parsed
    if (value === undefined && isBoolean === true) {
      const follows = next !== undefined && TRUTHS.has(next)
      value = follows ? next : 'true'
      if (follows) i++
    } else if (value === undefined) {
      // `--log-file $UNSET --ms-mode secure` must not take the request for encryption as a file name.
      if (next === undefined || (next.startsWith('--') && MODE_OPTION.test(next)))
        throw new ConfigError(`Option ${word} needs a value (${source})`, { option })
      value = next
      i++
    }
    overrides.push({ option, value, source })
  }
  // In Ceph, --keyfile wins over --key wherever it stands. An empty value unsets an option.
  const has = (name: string): boolean => overrides.some(({ option }) => option === name)
  if (has('keyfile') && has('key')) overrides.push({ option: 'key', value: '', source })
  return { overrides, rest }
}

/** The name of an option that selects a connection mode, also in quotes or after the wrong number of dashes. */
const MODE_OPTION = /^\W*(ms[-_](?:(?:mon[-_])?client[-_])?mode)(?:=|\W*$)/

const TRUTHS: ReadonlySet<string> = new Set(['true', 'false', '1', '0'])

interface ParsedFlag {
  readonly option: string
  /** Undefined when the value is the next argument, or is not needed. */
  readonly value: string | undefined
  readonly isBoolean?: boolean
}

/** Splits `--mon-host=a` into `--mon_host` and `a`. */
function splitFlag(word: string): readonly [flag: string, value: string | undefined] {
  const equals = word.indexOf('=')
  const flag = word.slice(0, 2) + word.slice(2, equals === -1 ? undefined : equals).replaceAll('-', '_')
  return [flag, equals === -1 ? undefined : word.slice(equals + 1)]
}

async function parseFlag(word: string): Promise<ParsedFlag | undefined> {
  const [flag, value] = splitFlag(word)
  if (Object.hasOwn(aliases, flag)) return { option: aliases[flag]!, value }
  if (value === undefined && Object.hasOwn(switches, flag))
    return { option: switches[flag]![0], value: switches[flag]![1] }
  if (!flag.startsWith('--')) return undefined
  const option = flag.slice(2)
  const type = await optionType(option)
  if (type !== undefined) return { option, value, isBoolean: type === 'boolean' }
  const isNegation =
    value === undefined && option.startsWith('no_') && (await optionType(option.slice(3))) === 'boolean'
  return isNegation ? { option: option.slice(3), value: 'false' } : undefined
}

/** Flags of `ceph`, `rados` and `rbd` that make sense in CEPH_ARGS, which a library shares with these programs. */
const PROGRAM_FLAGS = [
  '--concise',
  '--connect_timeout',
  '--format',
  '--namespace',
  '--no_progress',
  '--pool',
  '--verbose'
]

/**
 * Returns the options in the environment variable CEPH_ARGS. librados ignores an unknown option there. This client does not,
 * because a misspelled `--ms-mode secure` would leave its connections unencrypted.
 *
 * @throws ConfigError for an unknown option, an option without a value, or a connection mode that is not written as an option
 */
export async function readCephArgsVariable(text: string): Promise<readonly ConfigOverride[]> {
  const { overrides, rest } = await parseCephArgs(splitCephArgs(text), { source: 'CEPH_ARGS' })
  const ineffective = rest.map(word => MODE_OPTION.exec(word)?.[1]).find(name => name !== undefined)
  if (ineffective !== undefined) {
    const option = ineffective.replaceAll('-', '_')
    const advice = `write it as --${option} MODE, without quotes and before any -- (CEPH_ARGS)`
    throw new ConfigError(`Option ${option} would have no effect: ${advice}`, { option })
  }
  for (const word of rest) {
    if (word === '--') break
    const [flag] = splitFlag(word)
    if (!flag.startsWith('--') || PROGRAM_FLAGS.includes(flag)) continue
    const option = flag.slice(2)
    throw new ConfigError(`Option ${option}: ${await unknownOptionText(option)} (CEPH_ARGS)`, { option })
  }
  return overrides
}
