import type { Flags } from './argparse/flags.js'
import type { AnyTool } from './argparse/tool-line.js'
import type { CommandLine } from './client.js'
import type { Io } from './io.js'

/*
  Commands of this program, by their first word. Each is loaded when it is used. All of them return the exit code.
  command-table.ts has their flags and help.
*/

type Loaders<T> = Readonly<Record<string, () => Promise<T>>>

/** A command with flags of its own. It stands in front of all flags. */
type LocalCommand = (args: readonly string[], io: Io) => Promise<number>

export const localCommands = {
  completion: async () => (await import('./completion/scripts.js')).completionScript,
  decode: async () => (await import('./decode/decode.js')).decodeCommand,
  osdmap: async () => (await import('./commands/osdmap-diff.js')).osdMapDiffCommand,
  rados: async () => (await import('./rados/rados.js')).radosCommand,
  rbd: async () => (await import('./rbd/rbd.js')).rbdCommand,
  'test-monitor': async () => (await import('./commands/test-monitor.js')).testMonitorCommand
} as const satisfies Loaders<LocalCommand>

/** Local commands that can also stand behind their flags, which are not those of `ceph`. */
export const tools = {
  rados: async () => (await import('./rados/arguments.js')).radosTool,
  rbd: async () => (await import('./rbd/arguments.js')).rbdTool
} as const satisfies Loaders<AnyTool>

export type ToolName = keyof typeof tools

/** Prefixes of the manager's commands that start with the name of a tool. */
export const managerCommands: readonly string[] = [
  'rbd perf image stats',
  'rbd perf image counters',
  'rbd task',
  'rbd mirror snapshot schedule',
  'rbd trash purge schedule'
]

export function isManagerCommand(words: readonly string[]): boolean {
  return managerCommands.some(prefix => startsWithWords(words, prefix))
}

/** Whether the first words are those of a command's name, such as `snap ls`. */
export function startsWithWords(words: readonly string[], name: string): boolean {
  return name.split(' ').every((word, i) => words[i] === word)
}

/** A command that connects to the cluster. */
export type ClusterCommand = (line: CommandLine, io: Io) => Promise<number>

export const clusterCommands = {
  doctor: async () => (await import('./doctor/doctor.js')).doctorCommand,
  mcp: async () => (await import('./mcp/mcp.js')).mcpCommand,
  ping: async () => (await import('./commands/ping.js')).pingCommand,
  serve: async () => (await import('./commands/serve.js')).serveCommand,
  tell: async () => (await import('./commands/tell.js')).tellCommand,
  top: async () => (await import('./top/top.js')).topCommand,
  watch: async () => (await import('./watch/watch.js')).watchCommand
} as const satisfies Loaders<ClusterCommand>

/** A command for a daemon on this host. */
type SocketCommand = (flags: Flags, io: Io) => Promise<number>

export const socketCommands = {
  daemon: async () => (await import('./commands/daemon.js')).daemonCommand,
  daemonperf: async () => (await import('./commands/daemonperf.js')).daemonPerf
} as const satisfies Loaders<SocketCommand>

export type OwnCommandName = keyof typeof localCommands | keyof typeof clusterCommands | keyof typeof socketCommands

export const ownCommandNames: readonly string[] = [localCommands, clusterCommands, socketCommands].flatMap(Object.keys)
