import { nearName } from '@cephwire/internal'
import { UsageError } from '../errors.js'
import { unavailableCommand } from './tool-line.js'
import type { AnyTool } from './tool-line.js'

/** Grammar and help of a command of `rados` or `rbd`. */
export interface ToolCommand<Flag extends string = string> {
  /** Synopsis of the arguments: `[OPTIONAL]`, `REPEATED...` */
  readonly args: string
  /** One line without a full stop. */
  readonly summary: string
  /** More sentences for the command's page. */
  readonly details?: string
  /** The flags that the command accepts. Any other flag is an error. */
  readonly flags: readonly Flag[]
  /** Help of flags whose meaning depends on the command. */
  readonly flagHelp?: { readonly [Name in Flag]?: string }
}

/** The commands of `rados` or `rbd`. */
export interface CommandTable<Command extends ToolCommand> {
  readonly tool: AnyTool
  /** By name, which is one word or two. */
  readonly commands: Readonly<Record<string, Command>>
  /** Names of commands by their aliases. */
  readonly aliases: Readonly<Record<string, string>>
  /** Returns the synopsis of a command, starting with the tool's name. */
  synopsis(name: string, command: Command): string
}

interface Found<Command> {
  readonly name: string
  readonly command: Command
  /** The words after the command's name. */
  readonly args: readonly string[]
}

/** Returns the command that the words start with, or undefined. */
export function lookUpCommand<Command extends ToolCommand>(
  { commands, aliases }: CommandTable<Command>,
  words: readonly string[]
): Found<Command> | undefined {
  for (const length of [2, 1]) {
    const given = words.slice(0, length).join(' ')
    const name = Object.hasOwn(aliases, given) ? aliases[given]! : given
    if (Object.hasOwn(commands, name)) return { name, command: commands[name]!, args: words.slice(length) }
  }
  return undefined
}

/**
 * Returns the command that the words start with.
 *
 * @throws UsageError that tells a command that only Ceph has from a typo
 */
export function findCommand<Command extends ToolCommand>(
  table: CommandTable<Command>,
  words: readonly string[]
): Found<Command> {
  const found = lookUpCommand(table, words)
  if (found !== undefined) return found
  throw new UsageError(unavailableCommand(table.tool, words) ?? unknownCommand(table, words))
}

/** Returns the names of the two-word commands that start with a word, such as `snap`. */
export function subcommandsOf({ commands }: CommandTable<ToolCommand>, word: string): readonly string[] {
  return Object.keys(commands).filter(name => name.startsWith(`${word} `))
}

function unknownCommand(table: CommandTable<ToolCommand>, words: readonly string[]): string {
  const [first = ''] = words
  const subcommands = subcommandsOf(table, first)
  if (subcommands.length > 0 && words.length === 1) {
    return `${table.tool.name}: ${first} needs a subcommand: ${subcommands.join(', ')}`
  }
  const names = [...Object.keys(table.commands), ...Object.keys(table.aliases)]
  const twoWords = words.slice(0, 2).join(' ')
  const meant = nearName(twoWords, names) ?? (subcommands.length > 0 ? undefined : nearName(first, names))
  // The first line is that of Ceph's rados.
  const message = `unrecognized command ${subcommands.length > 0 ? twoWords : first}; -h or --help for usage`
  return meant === undefined ? message : `${message}\nDid you mean "${meant}"?`
}

/** Returns the name and the long spelling of the first flag that a command does not accept, or undefined. */
export function refusedFlag(
  { valued, switches }: AnyTool,
  command: ToolCommand,
  flags: object
): { readonly name: string; readonly spelling: string } | undefined {
  const name = Object.keys(flags).find(name => !command.flags.includes(name))
  if (name === undefined) return undefined
  return { name, spelling: (valued[name] ?? switches[name]!).find(flag => flag.startsWith('--'))! }
}
