import { withClient } from '../client.js'
import { ExitCode } from '../errors.js'
import { runTool } from '../tool/run.js'
import { parseRadosLine } from './arguments.js'
import { listPools } from './list-pools.js'
import type { Io } from '../io.js'
import type { RadosLine } from './arguments.js'

/** Runs `cephwire rados`. Like Ceph's `rados`, it exits with 1 for every error. */
export const radosCommand = (argv: readonly string[], io: Io): Promise<number> =>
  runTool(argv, io, { parse: parseRadosLine, help: async () => (await import('./help.js')).radosHelp, run })

async function run(parsed: RadosLine, io: Io): Promise<number> {
  // A plain `lspools` skips the OSD client, which takes as long to load as everything else together.
  const isPlainLspools = parsed.line.args.join() === 'lspools' && Object.keys(parsed.flags).length === 0
  const runCommand = isPlainLspools ? runLspools : (await import('./run.js')).runRados
  const exitCode = await runCommand(parsed, io)
  return exitCode === ExitCode.Ok || io.signal.aborted ? exitCode : ExitCode.Failed
}

function runLspools({ line }: RadosLine, io: Io): Promise<number> {
  return withClient(line, io, async mon => {
    await listPools(mon, io)
    return ExitCode.Ok
  })
}
