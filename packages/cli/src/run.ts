import { parseFlags, withCephArgs } from './argparse/flags.js'
import { ExitCode, UsageError, failureOf } from './errors.js'
import { withRedactedStderr, write } from './io.js'
import { clusterCommands, isManagerCommand, localCommands, socketCommands, tools } from './own-commands.js'
import { version } from './version.js'
import type { Flags } from './argparse/flags.js'
import type { CommandLine } from './client.js'
import type { Io } from './io.js'
import type { ClusterCommand } from './own-commands.js'

/**
 * Runs one command line. Errors are reported on stderr, not thrown.
 *
 * @param argv without the program's name
 * @returns the exit code
 */
export function run(argv: readonly string[], processIo: Io): Promise<number> {
  const io = withRedactedStderr(processIo)
  return reportingErrors(argv[0], io, () => dispatch(argv[0] === 'help' ? ['--help', ...argv.slice(1)] : argv, io))
}

/** @param name the command whose synopsis precedes a usage error */
async function reportingErrors(name: string | undefined, io: Io, command: () => Promise<number>): Promise<number> {
  try {
    return await command()
  } catch (error) {
    if (io.signal.aborted) {
      await write(io.stderr, 'Interrupted\n')
      return ExitCode.Interrupted
    }
    const { exitCode, line } = failureOf(error, 'connect')
    if (exitCode === ExitCode.Usage) return (await import('./commands/help.js')).reportUsageError(name, line, io)
    await write(io.stderr, `${line}\n`)
    return exitCode
  }
}

/** Loads only what the command line needs. The code for a session takes the longest. */
async function dispatch(argv: readonly string[], io: Io): Promise<number> {
  if (argv[0] === '--completion') {
    return (await import('./completion/completion.js')).answerCompletion(argv.slice(1), io)
  }
  const local = argv.includes('rbd') && (await isForManager(argv)) ? undefined : await localCommandOf(argv)
  if (local !== undefined) {
    const { name, args } = local
    if (Object.hasOwn(tools, name) || !asksForHelp(args)) return (await named(localCommands, name)!())(args, io)
    return (await import('./commands/help.js')).printHelp(parseFlags([name]), io)
  }
  const flags = parseFlags(withCephArgs(argv, io.env['CEPH_ARGS']))
  if (flags.version) {
    await write(io.stdout, `cephwire version ${version()}\n`)
    return ExitCode.Ok
  }
  if (flags.help) return (await import('./commands/help.js')).printHelp(flags, io)
  const runOwn = (name: string, command: () => Promise<number>): Promise<number> =>
    runOwnCommand(name, { argv, flags }, io, command)
  if (flags.adminSocket !== undefined) return runOwn('daemon', async () => (await socketCommands.daemon())(flags, io))
  const daemon = named(socketCommands, flags.rest[0])
  if (daemon !== undefined) return runOwn(flags.rest[0]!, async () => (await daemon())(flags, io))
  const line = await (await import('./client.js')).commandLine(flags)
  if (flags.completion) return (await import('./completion/completion.js')).completion(line, io)
  const own = named(clusterCommands, line.words[0])
  if (own !== undefined) return runOwn(line.words[0]!, async () => (await own())(line, io))
  return (await cephCommandOf(line))(line, io)
}

/** Runs a command of this program that shares its flags with `ceph`, unless it would ignore one of them. */
function runOwnCommand(
  name: string,
  { argv, flags }: { readonly argv: readonly string[]; readonly flags: Flags },
  io: Io,
  command: () => Promise<number>
): Promise<number> {
  return reportingErrors(name, io, async () => {
    const { checkGlobalFlags } = await import('./argparse/own-flags.js')
    checkGlobalFlags(name, argv, flags.format)
    return command()
  })
}

/** Whether a command line with the word `rbd` is a command of the manager. */
async function isForManager(argv: readonly string[]): Promise<boolean> {
  const { commandLine } = await import('./client.js')
  try {
    return isManagerCommand((await commandLine(parseFlags(argv))).words)
  } catch {
    // The flags are not valid for `ceph`. The command that the words select reports that, or accepts them.
    return isManagerCommand(argv)
  }
}

/** Returns the local command and its arguments. `rados` and `rbd` may follow their flags: `-c ceph.conf rados ls`. */
async function localCommandOf(
  argv: readonly string[]
): Promise<{ readonly name: string; readonly args: readonly string[] } | undefined> {
  const [first = '', ...rest] = argv
  if (Object.hasOwn(localCommands, first)) return { name: first, args: rest }
  if (!first.startsWith('-')) return undefined
  for (const [name, load] of Object.entries(tools).filter(([name]) => argv.includes(name))) {
    const { argumentsAround } = await import('./argparse/tool-line.js')
    const args = await argumentsAround(await load(), argv)
    if (args !== undefined) return { name, args }
  }
  return undefined
}

/** Whether the arguments of a local command ask for help. */
function asksForHelp(args: readonly string[]): boolean {
  const dashes = args.indexOf('--')
  return args.slice(0, dashes < 0 ? args.length : dashes).some(arg => arg === '-h' || arg === '--help')
}

/** Returns the handler of a command line that `ceph` runs, too. @throws UsageError */
async function cephCommandOf({ flags, words }: CommandLine): Promise<ClusterCommand> {
  const [first] = words
  if (flags.watch !== undefined) return (await import('./watch/log.js')).watchLog
  if (first === undefined) return (await import('./commands/interactive.js')).interactive
  if (first === 'pg' && /^\d+\.[\da-f]+$/i.test(words[1] ?? '')) return clusterCommands.tell()
  if (first === 'help') return (_line, io) => printHelpOf(flags, io)
  if (Object.hasOwn(localCommands, first) && !isManagerCommand(words)) {
    throw new UsageError(`${first} does not take the flags of ceph; "cephwire ${first} --help" lists its own`)
  }
  return (await import('./commands/mon-command.js')).monCommand
}

/** Handles `help` after flags: `-c ceph.conf help commands`. */
async function printHelpOf(flags: Flags, io: Io): Promise<number> {
  const rest = flags.rest.toSpliced(flags.rest.indexOf('help'), 1)
  return (await import('./commands/help.js')).printHelp({ ...flags, rest }, io)
}

function named<T>(table: Readonly<Record<string, T>>, word: string | undefined): T | undefined {
  return word !== undefined && Object.hasOwn(table, word) ? table[word] : undefined
}
