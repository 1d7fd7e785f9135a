/*
  Lazy loaders of the built-in commands, keyed by name. Every command resolves to its exit code.
*/
import type { Flags } from './argparse/flags.js'
import type { ClusterCommandName, SocketCommandName, StandaloneCommandName, ToolName } from './builtin-commands.js'
import type { CommandLine } from './client.js'
import type { Io } from './io.js'
import type { AnyTool } from './tool/line.js'

type Loaders<Name extends string, T> = Readonly<Record<Name, () => Promise<T>>>

/** Handler of a command that parses its own command line. */
type StandaloneCommand = (argv: readonly string[], io: Io) => Promise<number>

export const standaloneCommands: Loaders<StandaloneCommandName, StandaloneCommand> = {
  cephfs: async () => (await import('./cephfs/cephfs.js')).cephfsCommand,
  completion: async () => (await import('./completion/scripts.js')).completionScript,
  decode: async () => (await import('./decode/decode.js')).decodeCommand,
  osdmap: async () => (await import('./commands/osdmap-diff.js')).osdMapDiffCommand,
  rados: async () => (await import('./rados/rados.js')).radosCommand,
  rbd: async () => (await import('./rbd/rbd.js')).rbdCommand,
  'test-monitor': async () => (await import('./commands/test-monitor.js')).testMonitorCommand
}

/**
 * Lazy loaders for the flag grammars of `rados`, `rbd` and `cephfs`. They are needed to recognize command lines such as
 * `-c ceph.conf rados ls`, where flags precede the tool name.
 */
export const tools: Loaders<ToolName, AnyTool> = {
  cephfs: async () => (await import('./cephfs/arguments.js')).cephfsTool,
  rados: async () => (await import('./rados/arguments.js')).radosTool,
  rbd: async () => (await import('./rbd/arguments.js')).rbdTool
}

/** Handler of a command that connects to the cluster. */
export type ClusterCommand = (line: CommandLine, io: Io) => Promise<number>

export const clusterCommands: Loaders<ClusterCommandName, ClusterCommand> = {
  doctor: async () => (await import('./doctor/doctor.js')).doctorCommand,
  mcp: async () => (await import('./mcp/mcp.js')).mcpCommand,
  ping: async () => (await import('./commands/ping.js')).pingCommand,
  serve: async () => (await import('./commands/serve.js')).serveCommand,
  tell: async () => (await import('./commands/tell.js')).tellCommand,
  top: async () => (await import('./top/top.js')).topCommand,
  watch: async () => (await import('./watch/watch.js')).watchCommand
}

/** Handler of a command that uses the admin socket of a local daemon. */
type SocketCommand = (flags: Flags, io: Io) => Promise<number>

export const socketCommands: Loaders<SocketCommandName, SocketCommand> = {
  daemon: async () => (await import('./commands/daemon.js')).daemonCommand,
  daemonperf: async () => (await import('./commands/daemonperf.js')).daemonPerf
}
