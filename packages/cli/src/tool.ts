import { CephError } from '@cephwire/codec'
import { splitCephArgs } from '@cephwire/mon-client'
import { ExitCode, UsageError, failureOf, isInvalidOption } from './errors.js'
import { tell, write } from './io.js'
import { RadosFailure } from './rados/failure.js'
import { version } from './version.js'
import type { ToolLine } from './argparse/tool-line.js'
import type { ToolHelp } from './help/tool-pages.js'
import type { Io } from './io.js'

/** Flags that each tool has. */
interface CommonFlags {
  readonly help?: true
  readonly version?: true
}

/**
 * Merges CEPH_ARGS into a command line as `rados` and `rbd` do (env_to_vec): its options come first, so those of the command
 * line win. With `ceph` it is the other way round.
 */
function withCephArgsFirst(args: readonly string[], cephArgs = ''): readonly string[] {
  const split = (words: readonly string[]): readonly [options: readonly string[], positional: readonly string[]] =>
    words.includes('--') ? [words.slice(0, words.indexOf('--')), words.slice(words.indexOf('--') + 1)] : [words, []]
  const [envOptions, envPositional] = split(splitCephArgs(cephArgs))
  const [options, positional] = split(args)
  return [...envOptions, ...options, '--', ...envPositional, ...positional]
}

/** Prints the page of the command that the words name, or the overview without words. @throws UsageError */
export async function printToolHelp(help: ToolHelp, words: readonly string[], io: Io): Promise<void> {
  const [{ printPage }, { toolPage }] = await Promise.all([import('./help/page.js'), import('./help/tool-pages.js')])
  await printPage(toolPage(help, words), io)
}

/** Runs `rados` or `rbd`. Errors are reported on stderr. @returns the exit code */
export async function runTool<Flags extends CommonFlags>(
  args: readonly string[],
  io: Io,
  tool: {
    readonly parse: (args: readonly string[]) => Promise<ToolLine<Flags>>
    readonly help: () => Promise<ToolHelp>
    readonly run: (line: ToolLine<Flags>, io: Io) => Promise<number>
  }
): Promise<number> {
  try {
    const line = await tool.parse(withCephArgsFirst(args, io.env['CEPH_ARGS']))
    const { words } = line.line
    if (words[0] === 'help') await printToolHelp(await tool.help(), words.slice(1), io)
    else if (line.flags.help === true) await printToolHelp(await tool.help(), words, io)
    else if (line.flags.version === true) await write(io.stdout, `cephwire version ${version()}\n`)
    else return await tool.run(line, io)
    return ExitCode.Ok
  } catch (error) {
    if (!CephError.isCephError(error) && !isInvalidOption(error)) throw error
    const isOwn = error instanceof UsageError || error instanceof RadosFailure
    await tell(io, isOwn ? error.message : failureOf(error, 'connect').line)
    return error instanceof RadosFailure ? error.exitCode : ExitCode.Failed
  }
}
