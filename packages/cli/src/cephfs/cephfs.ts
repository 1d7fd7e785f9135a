import { parseToolLine } from '../tool/line.js'
import { runTool } from '../tool/run.js'
import { cephfsTool } from './arguments.js'
import type { Io } from '../io.js'

/** An option that SFTP clients pass to ssh, and that means nothing without a connection. */
const SSH_OPTION = /^-(?:[2asx-]|o.+)$/

/**
 * Removes ssh's arguments from an `sftp-server` command. An SFTP client that is told to run this command in place of
 * ssh appends `OPTION... [HOST] [-s] sftp`.
 */
async function withoutSshArguments(argv: readonly string[]): Promise<readonly string[]> {
  const start = argv.findIndex(arg => SSH_OPTION.test(arg))
  if (start < 0 || argv.at(-1) !== 'sftp') return argv
  const hosts = argv.slice(start, -1).filter(arg => !SSH_OPTION.test(arg))
  // A flag among them, such as --read-only, must not be dropped.
  if (hosts.length > 1 || hosts[0]?.startsWith('-') === true) return argv
  const own = argv.slice(0, start)
  const parsed = await parseToolLine(cephfsTool, own).catch(() => undefined)
  return parsed?.line.args[0] === 'sftp-server' ? own : argv
}

/** Runs `cephwire cephfs`. It exits with the errno of the first failure. */
export const cephfsCommand = async (argv: readonly string[], io: Io): Promise<number> =>
  runTool(await withoutSshArguments(argv), io, {
    parse: args => parseToolLine(cephfsTool, args),
    help: async () => (await import('./help.js')).cephfsHelp,
    run: async (line, io) => (await import('./run.js')).runCephfs(line, io)
  })
