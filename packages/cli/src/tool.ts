import { CephError } from '@cephwire/codec'
import { splitCephArgs } from '@cephwire/mon-client'
import { ExitCode, UsageError, failureOf, isInvalidOption } from './errors.js'
import { printStderr, write } from './io.js'
import { ToolError } from './tool-error.js'
import { version } from './version.js'
import type { ToolLine } from './argparse/tool-line.js'
import type { ToolHelp } from './help/tool-pages.js'
import type { Io } from './io.js'

/** Flags that both `rados` and `rbd` accept. */
interface CommonFlags {
  readonly help?: true
  readonly version?: true
}

/**
 * Merges CEPH_ARGS into a `rados` or `rbd` command line, like Ceph's `env_to_vec()`. The options from CEPH_ARGS come
 * first, so the command line overrides them. This is the opposite of the order that `ceph` uses.
 */
function withCephArgsFirst(argv: readonly string[], cephArgs = ''): readonly string[] {
  const split = (args: readonly string[]): readonly [options: readonly string[], positional: readonly string[]] =>
    args.includes('--') ? [args.slice(0, args.indexOf('--')), args.slice(args.indexOf('--') + 1)] : [args, []]
  const [envOptions, envPositional] = split(splitCephArgs(cephArgs))
  const [options, positional] = split(argv)
  return [...envOptions, ...options, '--', ...envPositional, ...positional]
}

/**
 * Prints the help page of a `rados` or `rbd` subcommand, or the overview if there are no arguments.
 * @throws UsageError for an unknown subcommand
 */
export async function printToolHelp(help: ToolHelp, args: readonly string[], io: Io): Promise<void> {
  const [{ printPage }, { toolPage }] = await Promise.all([import('./help/page.js'), import('./help/tool-pages.js')])
  await printPage(toolPage(help, args), io)
}

/**
 * Parses a `rados` or `rbd` command line, handles `--help` and `--version`, and otherwise calls `tool.run`. Errors are
 * reported on stderr.
 * @returns the exit code
 */
export async function runTool<Flags extends CommonFlags>(
  argv: readonly string[],
  io: Io,
  tool: {
    readonly parse: (argv: readonly string[]) => Promise<ToolLine<Flags>>
    readonly help: () => Promise<ToolHelp>
    readonly run: (line: ToolLine<Flags>, io: Io) => Promise<number>
  }
): Promise<number> {
  try {
    const parsed = await tool.parse(withCephArgsFirst(argv, io.env['CEPH_ARGS']))
    const { args } = parsed.line
    if (args[0] === 'help') await printToolHelp(await tool.help(), args.slice(1), io)
    else if (parsed.flags.help === true) await printToolHelp(await tool.help(), args, io)
    else if (parsed.flags.version === true) await write(io.stdout, `cephwire version ${version()}\n`)
    else return await tool.run(parsed, io)
    return ExitCode.Ok
  } catch (error) {
    if (!CephError.isCephError(error) && !isInvalidOption(error)) throw error
    const isOwn = error instanceof UsageError || error instanceof ToolError
    await printStderr(io, isOwn ? error.message : failureOf(error, 'connect').line)
    return error instanceof ToolError ? error.exitCode : ExitCode.Failed
  }
}
