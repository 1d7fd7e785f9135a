import { commandLine } from '../client.js'
import { UsageError } from '../errors.js'
import { isManagerCommand, startsWithWords } from '../own-commands.js'
import { msModes, parseFlags } from './flags.js'
import type { CommandLine } from '../client.js'

/*
  The command lines of `rados` and `rbd`, whose flags are not those of `ceph`

  They can stand anywhere, and are never shortened.
*/

/** How flags are written, by their names. */
type Spellings = Readonly<Record<string, readonly string[]>>

/** What a tool has on its command line. */
export interface Tool<Valued extends Spellings, Switches extends Spellings> {
  readonly name: string
  /** Flags with a value. */
  readonly valued: Valued
  readonly switches: Switches
  /** The values that a flag takes. Others are free text. */
  readonly choices: { readonly [Name in keyof Valued]?: readonly string[] }
  /** Commands (or their first words), flags and values of `--format` that Ceph's tool has and this program lacks. */
  readonly unimplemented: Readonly<Record<'commands' | 'flags' | 'formats', readonly string[]>>
  /** What to say of a flag whose value is missing. */
  readonly needsValue: (flag: string) => string
  readonly unknown: (flag: string) => string
  /** Returns the value of a flag that is given again, or throws UsageError. Default: the last value wins. */
  readonly repeated?: (name: string, flag: string, previous: string, next: string) => string
}

export type AnyTool = Tool<Spellings, Spellings>

export type ToolFlags<Valued, Switches> = { readonly [Name in keyof Valued]?: string } & {
  readonly [Name in keyof Switches]?: true
}

export interface ToolLine<Flags> {
  readonly flags: Flags
  /** How to connect, and the words: the command and what it gets. */
  readonly line: CommandLine
}

/** Flags that parseCephArgs() of mon-client reads. */
const connecting = ['-c', '--conf', '-n', '--name', '--id', '-k', '--keyring', '-m', '--mon-host']
/** Connection flags that are not configuration options. parseFlags() reads their values. */
const CONNECT_TIMEOUT = '--connect-timeout'
const PROXY = '--proxy'

/** @throws UsageError; ConfigError for an option of the configuration without its value */
export async function parseToolLine<Valued extends Spellings, Switches extends Spellings>(
  tool: Tool<Valued, Switches>,
  args: readonly string[]
): Promise<ToolLine<ToolFlags<Valued, Switches>>> {
  const { valued, switches, needsValue, unknown, repeated } = tool
  const connection = Object.entries({ connectTimeout: [CONNECT_TIMEOUT], proxy: [PROXY] })
  const nameOf = new Map(
    [...Object.entries(valued), ...Object.entries(switches), ...connection].flatMap(([name, spellings]) =>
      spellings.map(flag => [flag, name] as const)
    )
  )
  const dashes = args.indexOf('--')
  const end = dashes < 0 ? args.length : dashes
  const given: Record<string, string | true> = {}
  const toolSpellings: Spellings = { ...valued, ...switches }
  const set = (name: string, value: string | true): void => {
    const [previous, flag] = [given[name], toolSpellings[name]?.at(-1)]
    const isRepeated = previous !== undefined && flag !== undefined && repeated !== undefined
    given[name] = isRepeated ? repeated(name, flag, String(previous), String(value)) : value
  }
  const others: string[] = []
  for (let i = 0; i < end; i++) {
    const word = args[i]!
    const equals = word.indexOf('=')
    const flag = equals < 0 ? word : word.slice(0, equals)
    const spelling = flag.startsWith('--') ? flag.replaceAll('_', '-') : flag
    const name = nameOf.get(spelling)
    if (name === undefined) others.push(word)
    else if (Object.hasOwn(switches, name)) {
      // `--yes-i-really-really-mean-it=false` must not say yes.
      if (equals >= 0) throw new UsageError(`${flag} takes no value`)
      set(name, true)
    } else if (equals >= 0) set(name, word.slice(equals + 1))
    else if (i + 1 < end) set(name, args[++i]!)
    else throw new UsageError(needsValue(word))
  }
  const { connectTimeout, proxy, ...flags } = given
  const ownFlags = typeof connectTimeout === 'string' ? [`${CONNECT_TIMEOUT}=${connectTimeout}`] : []
  if (typeof proxy === 'string') ownFlags.push(`${PROXY}=${proxy}`)
  const line = await commandLine({ ...parseFlags(ownFlags), rest: others })
  // A negative number is a value.
  const wrong = line.words.find(word => /^-[^\d]/.test(word))
  if (wrong !== undefined) {
    const words = line.words.filter(word => !word.startsWith('-'))
    const flag = wrong.split('=', 1)[0]!.replaceAll('_', '-')
    const message = tool.unimplemented.flags.includes(flag) ? notImplemented(tool, flag) : unknown(wrong)
    throw new UsageError(unavailableCommand(tool, words) ?? message)
  }
  if (tool.unimplemented.formats.includes(String(flags['format']))) {
    throw new UsageError(
      unavailableCommand(tool, line.words) ?? notImplemented(tool, `--format ${String(flags['format'])}`)
    )
  }
  return {
    flags: flags as ToolFlags<Valued, Switches>,
    line: { ...line, words: [...line.words, ...args.slice(end + 1)] }
  }
}

/** Returns the message for a command or flag that Ceph's tool has and this program lacks. */
export function notImplemented({ name }: Pick<AnyTool, 'name'>, feature: string): string {
  return `${name}: cephwire does not implement "${feature}"; use Ceph's ${name} for it`
}

/** Returns the message for words that are a command of Ceph, but not of this tool. Returns undefined for other words. */
export function unavailableCommand(
  tool: Pick<AnyTool, 'name' | 'unimplemented'>,
  words: readonly string[]
): string | undefined {
  if (isManagerCommand([tool.name, ...words])) {
    return `${tool.name}: this is a command of the manager, which takes the flags of ceph; see "cephwire help flags"`
  }
  const command = tool.unimplemented.commands.find(name => startsWithWords(words, name))
  return command === undefined ? undefined : notImplemented(tool, command)
}

/** The values that can follow each flag; undefined for a switch. Other values are free text. */
export function flagValuesOf({
  valued,
  switches,
  choices
}: AnyTool): Readonly<Record<string, readonly string[] | undefined>> {
  return Object.fromEntries<readonly string[] | undefined>([
    ...Object.entries(valued).flatMap(([name, flags]) => flags.map(flag => [flag, choices[name] ?? []] as const)),
    ['--ms-mode', msModes],
    [CONNECT_TIMEOUT, []],
    [PROXY, []],
    ...connecting.map(flag => [flag, []] as const),
    ...Object.values(switches).flatMap(flags => flags.map(flag => [flag, undefined] as const))
  ])
}

/**
 * What a tool gets in a command line where flags stand in front of its name, such as `-c ceph.conf rados ls`; undefined if it is
 * another command.
 */
export async function argumentsAround(tool: AnyTool, argv: readonly string[]): Promise<readonly string[] | undefined> {
  // The name can also be the value of a flag: `-p rbd rbd ls`.
  for (let at = argv.indexOf(tool.name); at >= 0; at = argv.indexOf(tool.name, at + 1)) {
    const before = argv.slice(0, at)
    if (await hasOnlyFlags(tool, before)) return [...before, ...argv.slice(at + 1)]
  }
  return undefined
}

async function hasOnlyFlags(tool: AnyTool, args: readonly string[]): Promise<boolean> {
  try {
    // The tool itself reports a repeated flag.
    return (await parseToolLine({ ...tool, repeated: () => '' }, args)).line.words.length === 0
  } catch {
    // A flag of `ceph`, or one without its value.
    return false
  }
}
