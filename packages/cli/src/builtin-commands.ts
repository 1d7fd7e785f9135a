/*
  Names of the built-in commands: the commands that cephwire implements itself instead of sending them to the cluster.
  help/command-table.ts has their flags and help, and command-loaders.ts their code.
*/

/**
 * Names of the built-in commands that have a table of subcommands. They have their own flags, which may
 * precede the tool name.
 */
export type ToolName = 'rados' | 'rbd' | 'cephfs'

/** Built-in commands that parse their own command line and do not accept the global `ceph` flags. */
const standaloneCommandNames = ['cephfs', 'completion', 'decode', 'osdmap', 'rados', 'rbd', 'test-monitor'] as const
/** Built-in commands that accept the global `ceph` flags and connect to the cluster. */
const clusterCommandNames = ['doctor', 'mcp', 'ping', 'serve', 'tell', 'top', 'watch'] as const
/** Commands that use the admin socket of a local daemon. */
const socketCommandNames = ['daemon', 'daemonperf'] as const

export type StandaloneCommandName = (typeof standaloneCommandNames)[number]
export type ClusterCommandName = (typeof clusterCommandNames)[number]
export type SocketCommandName = (typeof socketCommandNames)[number]
export type BuiltinCommandName = StandaloneCommandName | ClusterCommandName | SocketCommandName

export const builtinCommandNames: readonly string[] = [
  ...standaloneCommandNames,
  ...clusterCommandNames,
  ...socketCommandNames
]

export function isStandaloneCommand(name: string): name is StandaloneCommandName {
  return (standaloneCommandNames as readonly string[]).includes(name)
}

/**
 * Prefixes of the manager commands that start with `rbd`, such as `rbd task list`. cephwire sends such commands to the
 * cluster instead of treating them as subcommands of its `rbd` tool.
 */
export const managerCommands: readonly string[] = [
  'rbd perf image stats',
  'rbd perf image counters',
  'rbd task',
  'rbd mirror snapshot schedule',
  'rbd trash purge schedule'
]

export function isManagerCommand(args: readonly string[]): boolean {
  return managerCommands.some(prefix => startsWithWords(args, prefix))
}

/** Returns whether the arguments start with a command name such as `snap ls`. */
export function startsWithWords(args: readonly string[], name: string): boolean {
  return name.split(' ').every((arg, i) => args[i] === arg)
}
