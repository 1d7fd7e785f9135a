import { runTool } from '../tool/run.js'
import { parseRbdLine } from './arguments.js'
import type { Io } from '../io.js'

/** Runs `cephwire rbd`. Like Ceph's `rbd`, it exits with the errno of a failure. */
export const rbdCommand = (argv: readonly string[], io: Io): Promise<number> =>
  runTool(argv, io, {
    parse: parseRbdLine,
    help: async () => (await import('./help.js')).rbdHelp,
    run: async (line, io) => (await import('./run.js')).runRbd(line, io)
  })
