import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { tell, write } from '../io.js'
import { RadosFailure } from '../rados/failure.js'
import { closeRados, timeoutOf } from '../rados/job.js'
import { rbdTool } from './arguments.js'
import { aliases, commands } from './commands.js'
import { defaultPoolOf, refuseIgnoredDefaults } from './defaults.js'
import { imageTarget, invalid, poolTarget } from './target.js'
import { rbdUsage } from './usage.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'
import type { RbdFlags, RbdLine } from './arguments.js'
import type { Command } from './commands.js'
import type { Target } from './target.js'

/** @throws UsageError; RadosFailure */
export async function runRbd({ flags, line }: RbdLine, io: Io): Promise<number> {
  const { words } = line
  const [command, rest] = commandOf(words) ?? []
  if (command === undefined || rest === undefined) {
    await write(io.stdout, rbdUsage)
    if (words.length === 0) return ExitCode.Ok
    await tell(io, `error: unknown option '${words.join(' ')}'\n`)
    return ExitCode.Failed
  }
  checkFlags(command, flags)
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

/** The command, of one word or two, and the words behind it. */
function commandOf(words: readonly string[]): readonly [Command, readonly string[]] | undefined {
  for (const length of [2, 1]) {
    const name = words.slice(0, length).join(' ')
    const known = Object.hasOwn(aliases, name) ? aliases[name]! : name
    if (Object.hasOwn(commands, known)) return [commands[known]!, words.slice(length)]
  }
  return undefined
}

function checkFlags({ of, takesSnap, flags: own }: Command, flags: RbdFlags): void {
  const naming = of === 'pool' ? ['pool', 'namespace'] : ['pool', 'namespace', 'image']
  const known: readonly string[] = [...naming, ...(takesSnap === undefined ? [] : ['snap']), ...own]
  const spellings: Readonly<Record<string, readonly string[]>> = { ...rbdTool.valued, ...rbdTool.switches }
  const other = Object.keys(flags).find(name => !known.includes(name))
  if (other !== undefined) throw new UsageError(rbdTool.unknown(spellings[other]!.at(-1)!))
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
