import { logLevels, formats, flagNames, spellings, takesValue, msModes } from '../argparse/flags.js'
import { lookUpCommand } from '../argparse/tool-commands.js'
import { flagValuesOf } from '../argparse/tool-line.js'
import { ownCommand } from '../command-table.js'
import { spellingsOf } from '../help/own-pages.js'
import type { Format, FlagName } from '../argparse/flags.js'
import type { CommandTable, ToolCommand } from '../argparse/tool-commands.js'
import type { ToolName } from '../own-commands.js'

const toolTables: Readonly<Record<ToolName, () => Promise<CommandTable<ToolCommand>>>> = {
  rados: async () => (await import('../rados/commands.js')).radosTable,
  rbd: async () => (await import('../rbd/commands.js')).rbdTable
}

const isTool = (name: string): name is ToolName => Object.hasOwn(toolTables, name)

/** Commands of this program, and the words that can follow `before`, which has no flags and no values of flags. */
const own: Readonly<Record<string, (before: readonly string[]) => Promise<readonly string[]> | readonly string[]>> = {
  completion: ([shell]) => (shell === undefined ? ['bash', 'fish', 'zsh'] : []),
  async decode([type]) {
    return type === undefined ? [...(await import('../decode/types.js')).decodableTypes.keys()] : []
  },
  osdmap: ([verb]) => (verb === undefined ? ['diff'] : []),
  rados: before => commandWords('rados', before),
  rbd: before => commandWords('rbd', before),
  'test-monitor': () => [],
  doctor: () => [],
  mcp: () => [],
  serve: () => [],
  top: () => [],
  async watch([kind, ...more]) {
    if (kind !== undefined) return kind === 'log' && more.length === 0 ? logLevels : []
    return (await import('../watch/kinds.js')).kindNames.map(kind => kind.replace(/ .*|PREFIX$/, ''))
  },
  daemon: () => [],
  daemonperf: () => []
}

/** The flags that a command has for itself, with the values that can follow. Switches have undefined. */
async function flagsOf(name: string): Promise<Readonly<Record<string, readonly string[] | undefined>>> {
  if (isTool(name)) return flagValuesOf((await toolTables[name]()).tool)
  return Object.fromEntries(
    Object.entries(ownCommand(name)?.flags ?? {}).flatMap(([flag, { value }]) =>
      spellingsOf(flag).map(spelling => [spelling, typeof value === 'string' ? [] : value] as const)
    )
  )
}

/**
 * The words that can follow a command of this program. Returns undefined for a command of the cluster.
 *
 * @param words the command's name and the words after it, without the one that is being typed
 */
export async function ownWords(words: readonly string[], begun: string): Promise<readonly string[] | undefined> {
  const [name, ...before] = words
  if (name === undefined) return undefined
  if (!Object.hasOwn(own, name)) return undefined
  const flags = await flagsOf(name)
  const last = before.at(-1) ?? ''
  const values = Object.hasOwn(flags, last) ? flags[last] : undefined
  if (values !== undefined) return values
  const joined = begun.slice(0, Math.max(begun.indexOf('='), 0))
  if (Object.hasOwn(flags, joined)) return flags[joined]?.map(value => `${joined}=${value}`) ?? []
  const args = before.filter((word, i) => !word.startsWith('-') && flags[before[i - 1] ?? ''] === undefined)
  if (!begun.startsWith('-')) return own[name]!(args)
  const refused = isTool(name) ? refusedFlags(await toolTables[name](), args) : []
  return Object.keys(flags).filter(flag => !refused.includes(flag))
}

/** Returns the spellings of the tool's flags that the command in `args` does not accept. */
function refusedFlags(table: CommandTable<ToolCommand>, args: readonly string[]): readonly string[] {
  const accepted = lookUpCommand(table, args)?.command.flags
  if (accepted === undefined) return []
  return Object.entries({ ...table.tool.valued, ...table.tool.switches })
    .filter(([name]) => name !== 'help' && !accepted.includes(name))
    .flatMap(([, flags]) => flags)
}

/** Returns the next word of each command of a tool that starts with `before`. */
async function commandWords(tool: ToolName, before: readonly string[]): Promise<readonly string[]> {
  const names = Object.keys((await toolTables[tool]()).commands).map(name => name.split(' '))
  const matching = names.filter(words => before.every((word, i) => words[i] === word))
  return [...new Set(matching.flatMap(words => words[before.length] ?? []))]
}

/** The values of -f for a command. */
export function formatsOf(name = ''): readonly Format[] {
  const command = ownCommand(name)
  if (command === undefined) return formats
  return command.globalFlags?.includes('format') === true ? (command.formats ?? formats) : []
}

/** Flags in the usage that parseCephArgs() of mon-client reads. All of them take a value. */
const keyFiles = ['-k', '--keyring', '-K', '--keyfile']
const options = [...keyFiles, '--key', '-m', '--mon-host']

/** Flags with a value. Those that are options of the configuration have no name here. */
const valuedFlags: ReadonlyMap<string, FlagName | undefined> = new Map<string, FlagName | undefined>([
  ...flagNames.filter(takesValue).flatMap(name => spellings[name].map(flag => [flag, name] as const)),
  ...options.map(flag => [flag, undefined] as const)
])

/** Flags without a value. `--completion` is only for shells. */
export const switches: readonly string[] = flagNames
  .filter(name => !takesValue(name) && name !== 'completion')
  .flatMap(name => spellings[name])

export const flagWords: readonly string[] = [...switches, ...valuedFlags.keys()]

const files = ['conf', 'inFile', 'outFile', 'adminSocket', 'daemonOutputFile'] as const

/** Flags that a file follows. */
export const fileFlags: readonly string[] = [...files.flatMap(name => spellings[name]), ...keyFiles]

/**
 * The values for the flag that is being typed: `--format json`, `--format=json`. The list is empty for files and free
 * text.
 *
 * @param taken the formats of the command
 * @returns undefined if no value is expected
 */
export function flagValues(
  before: readonly string[],
  begun: string,
  taken: readonly string[] = formats
): readonly string[] | undefined {
  const values = (flag: string): readonly string[] => {
    const name = valuedFlags.get(flag)
    return name === 'format' ? taken : name === 'msMode' ? msModes : []
  }
  const equals = begun.indexOf('=')
  const joined = equals < 0 ? '' : begun.slice(0, equals)
  if (valuedFlags.has(joined)) return values(joined).map(value => `${joined}=${value}`)
  const last = before.at(-1)
  return last !== undefined && valuedFlags.has(last) ? values(last) : undefined
}
