import { parseFlags, withCephArgs } from './argparse/flags.js'
import { ExitCode, failureOf } from './errors.js'
import { withRedactedStderr, write } from './io.js'
import { clusterCommands, localCommands, managerCommands, socketCommands, tools } from './own-commands.js'
import { usage } from './usage.js'
import { version } from './version.js'
import type { CommandLine } from './client.js'
import type { Io } from './io.js'
import type { ClusterCommand } from './own-commands.js'

/**
 * Runs one command line. Errors are reported on stderr, not thrown.
 *
 * @param argv without the program's name
 * @returns the exit code
 */
export async function run(argv: readonly string[], processIo: Io): Promise<number> {
  const io = withRedactedStderr(processIo)
  try {
    return await dispatch(argv, io)
  } catch (error) {
    if (io.signal.aborted) {
      await write(io.stderr, 'Interrupted\n')
      return ExitCode.Interrupted
    }
    const { exitCode, line } = failureOf(error, 'connect')
    await write(io.stderr, `${exitCode === ExitCode.Usage ? `usage: ${usage.synopsis}\n` : ''}${line}\n`)
    return exitCode
  }
}

/** Loads only what the command line needs. The code for a session takes the longest. */
async function dispatch(argv: readonly string[], io: Io): Promise<number> {
  const isOfManager = managerCommands.test(argv.join(' '))
  const local = isOfManager ? undefined : named(localCommands, argv[0])
  if (local !== undefined) {
    const args = argv.slice(1)
    if (hasOwnHelp.includes(argv[0]!) || !asksForHelp(args)) return (await local())(args, io)
    await write(io.stdout, usage.text)
    return ExitCode.Ok
  }
  const tool = !isOfManager && argv[0]?.startsWith('-') === true ? await toolBehindFlags(argv) : undefined
  if (tool !== undefined) return (await localCommands[tool.name]!())(tool.args, io)
  const flags = parseFlags(withCephArgs(argv, io.env['CEPH_ARGS']))
  if (flags.version) {
    await write(io.stdout, `cephwire version ${version()}\n`)
    return ExitCode.Ok
  }
  if (flags.help) return (await import('./commands/help.js')).printHelp(flags, io)
  const daemon = flags.adminSocket === undefined ? named(socketCommands, flags.rest[0]) : socketCommands['daemon']
  if (daemon !== undefined) return (await daemon())(flags, io)
  const line = await (await import('./client.js')).commandLine(flags)
  return (await clusterCommandOf(line)())(line, io)
}

/** The command in `-c ceph.conf rados ls`, and what it gets. */
async function toolBehindFlags(
  argv: readonly string[]
): Promise<{ readonly name: string; readonly args: readonly string[] } | undefined> {
  for (const name of Object.keys(tools).filter(name => argv.includes(name))) {
    const { argumentsAround } = await import('./argparse/tool-line.js')
    const args = await argumentsAround(await tools[name]!(), argv)
    if (args !== undefined) return { name, args }
  }
  return undefined
}

/** Local commands that get -h themselves. */
const hasOwnHelp: readonly string[] = ['--completion', ...Object.keys(tools)]

/** Whether the arguments of a local command ask for help. */
function asksForHelp(args: readonly string[]): boolean {
  const dashes = args.indexOf('--')
  return args.slice(0, dashes < 0 ? args.length : dashes).some(arg => arg === '-h' || arg === '--help')
}

function clusterCommandOf({ flags, words }: CommandLine): () => Promise<ClusterCommand> {
  const [first] = words
  if (first === 'ping') return clusterCommands['ping']!
  if (flags.watch !== undefined) return async () => (await import('./watch/log.js')).watchLog
  if (flags.completion) return async () => (await import('./completion/completion.js')).completion
  if (first === 'pg' && /^\d+\.[\da-f]+$/i.test(words[1] ?? '')) return clusterCommands['tell']!
  if (first === undefined) return async () => (await import('./commands/interactive.js')).interactive
  return named(clusterCommands, first) ?? (async () => (await import('./commands/mon-command.js')).monCommand)
}

function named<T>(table: Readonly<Record<string, T>>, word: string | undefined): T | undefined {
  return word !== undefined && Object.hasOwn(table, word) ? table[word] : undefined
}
