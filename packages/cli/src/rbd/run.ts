import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { findCommand, refusedFlag } from '../argparse/tool-commands.js'
import { notImplemented } from '../argparse/tool-line.js'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { printStderr } from '../io.js'
import { ToolError } from '../tool-error.js'
import { closeRados, timeoutOf } from '../rados/context.js'
import { printToolHelp } from '../tool.js'
import { rbdTool } from './arguments.js'
import { rbdTable } from './commands.js'
import { defaultPoolOf, refuseIgnoredDefaults } from './defaults.js'
import { imageTarget, invalidArgumentError, poolTarget } from './target.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'
import type { RbdFlags, RbdLine } from './arguments.js'
import type { Command } from './commands.js'
import type { Target } from './target.js'

/**
 * Runs an `rbd` subcommand: validates the command line, connects, and calls the handler from the command table.
 * @returns the exit code
 * @throws UsageError or ToolError for an invalid command line, before any connection is made
 */
export async function runRbd({ flags, line }: RbdLine, io: Io): Promise<number> {
  const { args } = line
  if (args.length === 0) {
    await printToolHelp((await import('./help.js')).rbdHelp, [], io)
    return ExitCode.Ok
  }
  const { name, command, operands } = findCommand(rbdTable, args)
  checkFlags(name, command, flags)
  refuseIgnoredDefaults(line, command.flags)
  const named = targetOf(command, flags, operands)
  if (flags.prettyFormat === true && flags.format !== 'json') {
    throw invalidArgumentError('--pretty-format only works when --format is json or xml')
  }
  const timeout = timeoutOf(line)
  const execute = async (mon: MonClient): Promise<number> => {
    const rados = await connect({ mon, timeout })
    try {
      const op = { signal: io.signal }
      const defaultPool = (): Promise<string> => defaultPoolOf(mon, line, { ...op, timeout })
      const target = { ...named, pool: named.pool || (await defaultPool()) }
      await command.run({ rados, rbd: new Rbd(rados), target, defaultPool, flags, io, op })
      return ExitCode.Ok
    } catch (error) {
      if (io.signal.aborted || !(error instanceof ToolError)) throw error
      await printStderr(io, error.message)
      return error.exitCode
    } finally {
      await closeRados(rados)
    }
  }
  // After ^C, a modification is completed or rolled back, which needs the client.
  return withClient(line, io, execute, { keepOpenOnInterrupt: true })
}

/**
 * Checks that a subcommand accepts all given flags, and that their values are valid.
 * @throws UsageError
 */
function checkFlags(commandName: string, command: Command, flags: RbdFlags): void {
  const refused = refusedFlag(rbdTool, command, flags)
  if (refused !== undefined) {
    const isUnimplemented = command.unimplementedFlags?.some(name => name === refused.name) === true
    const { spelling } = refused
    throw new UsageError(
      isUnimplemented ? notImplemented(rbdTool, `${commandName} ${spelling}`) : rbdTool.unknown(spelling)
    )
  }
  if (flags.imageFormat === '1') {
    throw new UsageError('rbd: image format 1 is deprecated and not supported by cephwire; use --image-format 2')
  }
  if ((flags.imageFormat ?? '2') !== '2')
    throw new UsageError("rbd: the argument for option '--image-format' is invalid")
  const spellings: Readonly<Record<string, readonly string[]>> = rbdTool.valueFlags
  for (const [name, values] of Object.entries(rbdTool.choices)) {
    const value = flags[name as keyof typeof rbdTool.choices]
    if (value !== undefined && !(values as readonly string[]).includes(value)) {
      throw new UsageError(`rbd: the argument for option '${spellings[name]!.at(-1)!}' is invalid`)
    }
  }
}

function targetOf({ of, takesSnap, second }: Command, flags: RbdFlags, args: readonly string[]): Target {
  if (args.length > (second === undefined ? 1 : 2)) throw new UsageError('rbd: too many arguments')
  if (of === 'pool') return poolTarget(flags, args)
  const target = imageTarget(flags, args)
  if (flags.imageId !== undefined && target.image !== undefined) {
    throw invalidArgumentError('trying to access image using both name and id. ')
  }
  if (of === 'image' && target.image === undefined && flags.imageId === undefined) {
    throw invalidArgumentError('image name was not specified')
  }
  if (takesSnap === 'always' && target.snap === undefined) throw invalidArgumentError('snapshot name was not specified')
  if (takesSnap === undefined && target.snap !== undefined) {
    throw invalidArgumentError("snapshot name specified for a command that doesn't use it")
  }
  if (second !== undefined && target.path === '') throw invalidArgumentError(`${second} was not specified`)
  return target
}
