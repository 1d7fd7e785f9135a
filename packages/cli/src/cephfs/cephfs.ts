import { parseToolLine } from '../tool/line.js'
import { runTool } from '../tool/run.js'
import { cephfsTool } from './arguments.js'
import type { Io } from '../io.js'

/** Runs `cephwire cephfs`. It exits with the errno of the first failure. */
export const cephfsCommand = (argv: readonly string[], io: Io): Promise<number> =>
  runTool(argv, io, {
    parse: args => parseToolLine(cephfsTool, args),
    help: async () => (await import('./help.js')).cephfsHelp,
    run: async (line, io) => (await import('./run.js')).runCephfs(line, io)
  })
