import { rbdTool } from './arguments.js'
import { adminCommands } from './table/admin.js'
import { blockCommands } from './table/blocks.js'
import { configCommands } from './table/config.js'
import { dataCommands } from './table/data.js'
import { groupCommands } from './table/groups.js'
import { imageCommands } from './table/images.js'
import { ioCommands } from './table/io.js'
import { poolCommands } from './table/pools.js'
import { snapshotCommands } from './table/snapshots.js'
import type { CommandTable } from '../tool/commands.js'
import type { Commands } from './command.js'

/** The `rbd` subcommands, grouped by their heading in the help. */
export const groups: Readonly<Record<string, Commands>> = {
  Images: imageCommands,
  'Snapshots and clones': snapshotCommands,
  Data: { ...dataCommands, ...blockCommands, ...ioCommands },
  'Metadata, locks and features': adminCommands,
  Groups: groupCommands,
  'Pools, namespaces and the trash': poolCommands,
  Configuration: configCommands
}

const commands = Object.values(groups).flatMap(group => Object.entries(group))

export const rbdTable: CommandTable<Commands[string]> = {
  tool: rbdTool,
  commands: Object.fromEntries(commands),
  aliases: Object.fromEntries(commands.flatMap(([name, { aliases = [] }]) => aliases.map(alias => [alias, name]))),
  synopsis: (name, { args }) => `rbd ${name} ${args}`
}
