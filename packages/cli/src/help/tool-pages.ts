import { findCommand, subcommandsOf } from '../argparse/tool-commands.js'
import { CONNECTION_NOTE } from './global-flags.js'
import { flagRow } from './page.js'
import type { CommandTable, ToolCommand } from '../argparse/tool-commands.js'
import type { Block, FlagHelp, Page, Row } from './page.js'

/** Texts of `rados` or `rbd` that do not belong to one command. */
export interface ToolHelp {
  readonly table: CommandTable<ToolCommand>
  /** Blocks of the overview that precede the list of commands. */
  readonly introduction: readonly Block[]
  /** The commands of the overview, by heading. */
  readonly groups: Readonly<Record<string, Readonly<Record<string, ToolCommand>>>>
  /** Blocks of the overview that follow the list of commands. */
  readonly notes: readonly Block[]
  /** Descriptions of placeholders. A page shows those that occur in its synopsis. */
  readonly placeholders: Readonly<Record<string, string>>
  readonly flags: Readonly<Record<string, FlagHelp>>
}

/**
 * Returns the page for the words of a command line: the overview, the subcommands of a word such as `snap`, or one command.
 *
 * @throws UsageError if the words are no command
 */
export function toolPage(help: ToolHelp, words: readonly string[]): Page {
  const { table, introduction, groups, notes } = help
  const tool = table.tool.name
  const more = `For the arguments and flags of a command, run "cephwire ${tool} COMMAND --help".`
  if (words.length === 0) {
    const lists = Object.entries(groups).map(([title, commands]) => ({ title, rows: summaries(commands) }))
    return {
      usage: [`${tool} [FLAGS] COMMAND...`],
      blocks: [...introduction, ...lists, ...notes, more, CONNECTION_NOTE]
    }
  }
  const subcommands = words.length === 1 ? subcommandsOf(table, words[0]!) : []
  if (subcommands.length > 0) {
    const rows = summaries(table.commands).filter(([name]) => subcommands.includes(name))
    return { usage: [`${tool} ${words[0]!} SUBCOMMAND...`], blocks: [{ title: 'Commands', rows }, more] }
  }
  const { name, command } = findCommand(table, words)
  return commandPage(help, name, command)
}

const summaries = (commands: Readonly<Record<string, ToolCommand>>): readonly Row[] =>
  Object.entries(commands).map(([name, { summary }]) => [name, summary])

function commandPage({ table, placeholders, flags }: ToolHelp, name: string, command: ToolCommand): Page {
  const { tool, aliases } = table
  const spellings = { ...tool.valued, ...tool.switches }
  const used: readonly string[] = command.args.match(/[A-Z]+/g) ?? []
  const otherNames = Object.keys(aliases).filter(alias => aliases[alias] === name)
  const overrides: Readonly<Record<string, string | undefined>> = command.flagHelp ?? {}
  const flagRows = command.flags.map(flag => {
    const { value, help } = flags[flag]!
    const shown = tool.choices[flag] ?? value
    const text = overrides[flag] ?? help
    return flagRow(spellings[flag]!, shown === undefined ? { help: text } : { value: shown, help: text })
  })
  return {
    usage: [`${table.synopsis(name, command)} [FLAGS]`],
    blocks: [
      `${command.summary}. ${command.details ?? ''}`,
      otherNames.length === 0 ? '' : `Alias: ${otherNames.join(', ')}`,
      { title: 'Arguments', rows: Object.entries(placeholders).filter(([placeholder]) => used.includes(placeholder)) },
      { title: 'Flags', rows: flagRows },
      CONNECTION_NOTE
    ]
  }
}
