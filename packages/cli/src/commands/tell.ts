import { withClient } from '../client.js'
import { ExitCode, UsageError, kindOf } from '../errors.js'
import { inputOf, openSink } from '../files.js'
import { tell } from '../io.js'
import { DESCRIBE, tellStatus, withProgress } from './endpoint.js'
import { writeCommands } from './help.js'
import { runWords } from './run-words.js'
import { endpointsOf, tryTarget } from './target.js'
import type { CommandLine } from '../client.js'
import type { Sink } from '../files.js'
import type { Io } from '../io.js'
import type { CommandAnswer, Endpoint } from './endpoint.js'
import type { RunWords } from './run-words.js'

/** `tell TARGET words…` and `pg PGID words…`: sends a command to one daemon or to all of a type. */
export async function tellCommand(line: CommandLine, io: Io): Promise<number> {
  const { flags } = line
  const target = await tryTarget(line.words, io)
  if (target === undefined) return ExitCode.Failed
  const isTell = line.words[0] === 'tell'
  const words = isTell ? line.words.slice(2) : line.words
  if (words.length === 0) {
    const advice = 'Try "cephwire tell <name> <command> [options...]" instead.'
    await tell(io, `"cephwire tell" requires additional arguments. ${advice}`)
    return ExitCode.InvalidCommand
  }
  const input = await inputOf(flags, io)
  return withClient(line, io, async client => {
    const endpoints = await endpointsOf(client, target, io)
    const [first] = endpoints
    if (isTell && words[0] === 'help' && first !== undefined) return tellHelp(first, line.words[1]!, io)
    const sink = await openSink(flags, io)
    try {
      const isNamed = endpoints.length > 1 && flags.outFile === undefined
      return await tellEach(endpoints, { words, flags, input }, { sink, isNamed }, io)
    } finally {
      await sink.close()
    }
  })
}

/** @returns the exit code of the last daemon that failed */
async function tellEach(
  endpoints: readonly Endpoint[],
  run: RunWords,
  { sink, isNamed }: { readonly sink: Sink; readonly isNamed: boolean },
  io: Io
): Promise<number> {
  let exitCode: number = ExitCode.Ok
  for (const endpoint of endpoints) {
    const answer = await (endpoints.length > 1 ? answerInAnyCase(endpoint, run, io) : runWords(endpoint, run, io))
    const named = isNamed ? `${endpoint.name}: ` : ''
    await sink.put(answer.output, named)
    await tellStatus(io, answer, named)
    if (answer.errno > 0) exitCode = answer.errno
  }
  return exitCode
}

/** A daemon that does not answer is reported, so that the others still get the command. */
async function answerInAnyCase(endpoint: Endpoint, run: RunWords, io: Io): Promise<CommandAnswer> {
  try {
    return await runWords(endpoint, run, io)
  } catch (error) {
    if (io.signal.aborted || kindOf(error) === '' || error instanceof UsageError) throw error
    const status = `${endpoint.name}: ${(error as Error).message}`
    return { output: new Uint8Array(0), status, errno: ExitCode.TimedOut, errnoName: 'ETIMEDOUT' }
  }
}

/** `tell TARGET help`: prints the commands of a daemon. */
async function tellHelp(endpoint: Endpoint, target: string, io: Io): Promise<number> {
  const answer = await withProgress(endpoint, io).send(DESCRIBE, undefined, io.signal)
  if (['ENOENT', 'ENXIO'].includes(answer.errnoName)) {
    const such = 'such as mon.a/osd.1/mds.a/mgr'
    await tell(io, `target ${target} doesn't exists, please pass correct target to tell command, ${such}`)
    return ExitCode.Failed
  }
  if (answer.errno > 0) await tellStatus(io, answer)
  else await writeCommands(`Tell ${target.split('.', 1)[0]!} commands`, answer.output, [], io)
  return answer.errno
}
