import { withClient } from '../client.js'
import { ExitCode } from '../errors.js'
import { runTool } from '../tool.js'
import { parseRadosLine } from './arguments.js'
import { listPools } from './list-pools.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'
import type { RadosLine } from './arguments.js'

/** `cephwire rados`: exits with 1 for every error, as `rados` does. */
export const radosCommand = (args: readonly string[], io: Io): Promise<number> =>
  runTool(args, io, { parse: parseRadosLine, help: async () => (await import('./help.js')).radosHelp, run: runLine })

async function runLine(radosLine: RadosLine, io: Io): Promise<number> {
  const { flags, line } = radosLine
  const job = await jobOf(radosLine, io)
  // `bench` removes its objects after ^C, which may take long. The others release a lock or unwatch.
  const cleansUp = ['bench', 'lock', 'watch'].includes(line.words[0] ?? '') || flags.striper === true
  const exitCode = await withClient(line, io, job, cleansUp)
  return exitCode === ExitCode.Ok || io.signal.aborted ? exitCode : ExitCode.Failed
}

/** `lspools` does without the code for objects, which takes as long to load as all the rest. */
async function jobOf(radosLine: RadosLine, io: Io): Promise<(mon: MonClient) => Promise<number>> {
  const { flags, line } = radosLine
  if (line.words.join() !== 'lspools' || Object.keys(flags).length > 0) {
    return (await import('./object-job.js')).objectJob(radosLine, io)
  }
  return async mon => {
    await listPools(mon, io)
    return ExitCode.Ok
  }
}
