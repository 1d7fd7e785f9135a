import { runTool } from '../tool.js'
import { parseRbdLine } from './arguments.js'
import type { Io } from '../io.js'

/** `cephwire rbd`: exits with the errno, as `rbd` does. */
export const rbdCommand = (args: readonly string[], io: Io): Promise<number> =>
  runTool(args, io, {
    parse: parseRbdLine,
    help: async () => (await import('./help.js')).rbdHelp,
    run: async (line, io) => (await import('./run.js')).runRbd(line, io)
  })
