import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { findCommand, refusedFlag } from '../argparse/tool-commands.js'
import { notImplemented } from '../argparse/tool-line.js'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { tell } from '../io.js'
import { RadosFailure } from '../rados/failure.js'
import { closeRados, timeoutOf } from '../rados/job.js'
import { printToolHelp } from '../tool.js'
import { rbdTool } from './arguments.js'
import { rbdTable } from './commands.js'
import { defaultPoolOf, refuseIgnoredDefaults } from './defaults.js'
import { imageTarget, invalid, poolTarget } from './target.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'
import type { RbdFlags, RbdLine } from './arguments.js'
import type { Command } from './commands.js'
import type { Target } from './target.js'

/** @throws UsageError; RadosFailure */
export async function runRbd({ flags, line }: RbdLine, io: Io): Promise<number> {
  const { words } = line
  if (words.length === 0) {
    await printToolHelp((await import('./help.js')).rbdHelp, [], io)
    return ExitCode.Ok
  }
  const { name, command, args: rest } = findCommand(rbdTable, words)
  checkFlags(name, command, flags)
  refuseIgnoredDefaults(line, command.flags)
  const named = targetOf(command, flags, rest)
  if (flags.prettyFormat === true && flags.format !== 'json') {
    throw invalid('--pretty-format only works when --format is json or xml')
  }
  const timeout = timeoutOf(line)
  const job = async (mon: MonClient): Promise<number> => {
    const rados = await connect({ mon, timeout })
    try {
      const op = { signal: io.signal }
      const defaultPool = (): Promise<string> => defaultPoolOf(mon, line, { ...op, timeout })
      const target = { ...named, pool: named.pool || (await defaultPool()) }
      await command.run({ rados, rbd: new Rbd(rados), target, defaultPool, flags, io, op })
      return ExitCode.Ok
    } catch (error) {
      if (io.signal.aborted || !(error instanceof RadosFailure)) throw error
      await tell(io, error.message)
      return error.exitCode
    } finally {
      await closeRados(rados)
    }
  }
  // After ^C a change is finished or undone, which needs the client.
  return withClient(line, io, job, true)
}

/** @throws UsageError for a flag that the command does not accept, or for an invalid value */
function checkFlags(commandName: string, command: Command, flags: RbdFlags): void {
  const refused = refusedFlag(rbdTool, command, flags)
  if (refused !== undefined) {
    const isUnimplemented = command.unimplementedFlags?.some(name => name === refused.name) === true
    const { spelling } = refused
    throw new UsageError(
      isUnimplemented ? notImplemented(rbdTool, `${commandName} ${spelling}`) : rbdTool.unknown(spelling)
    )
  }
  const spellings: Readonly<Record<string, readonly string[]>> = rbdTool.valued
  for (const [name, values] of Object.entries(rbdTool.choices)) {
    const value = flags[name as keyof typeof rbdTool.choices]
    if (value !== undefined && !(values as readonly string[]).includes(value)) {
      throw new UsageError(`rbd: the argument for option '${spellings[name]!.at(-1)!}' is invalid`)
    }
  }
}

function targetOf({ of, takesSnap, second }: Command, flags: RbdFlags, words: readonly string[]): Target {
  if (words.length > (second === undefined ? 1 : 2)) throw new UsageError('rbd: too many arguments')
  if (of === 'pool') return poolTarget(flags, words)
  const target = imageTarget(flags, words)
  if (flags.imageId !== undefined && target.image !== undefined) {
    throw invalid('trying to access image using both name and id. ')
  }
  if (of === 'image' && target.image === undefined && flags.imageId === undefined) {
    throw invalid('image name was not specified')
  }
  if (takesSnap === 'always' && target.snap === undefined) throw invalid('snapshot name was not specified')
  if (takesSnap === undefined && target.snap !== undefined) {
    throw invalid("snapshot name specified for a command that doesn't use it")
  }
  if (second !== undefined && target.path === '') throw invalid(`${second} was not specified`)
  return target
}
