import { commandList, parseDescriptions } from '@cephwire/commands/words'
import { commandLine, withClient } from '../client.js'
import { ExitCode } from '../errors.js'
import { tell, write } from '../io.js'
import { clusterCommands, localCommands, socketCommands } from '../own-commands.js'
import { forTerminal } from '../terminal/escape.js'
import { terminalSize } from '../terminal/screen.js'
import { usage } from '../usage.js'
import { DESCRIBE, daemon, monitors, tellStatus, withProgress } from './endpoint.js'
import { endpointsOf, targetOf } from './target.js'
import type { Flags } from '../argparse/flags.js'
import type { Io } from '../io.js'

/** Seconds to connect, if no flag sets them. */
const TIMEOUT = 5

/**
 * `-h`: prints the usage, then the commands of the cluster that start with the words, or those of the daemon after
 * `tell`.
 *
 * @returns the exit code: a failure only if the words ask for commands that cannot be shown
 */
export async function printHelp(flags: Flags, io: Io): Promise<number> {
  await write(io.stdout, usage.text)
  const line = await commandLine({ ...flags, connectTimeout: flags.connectTimeout ?? TIMEOUT })
  const { words } = line
  if (isOwn(words[0] ?? '')) return ExitCode.Ok
  const list = { shown: false }
  const exitCode = await withClient(line, io, async client => {
    const toDaemon = words[0] === 'tell' && words.length > 1
    // All daemons of a type have the same commands.
    const [endpoint = daemon(client, words[1]!)] = toDaemon
      ? await endpointsOf(client, targetOf(words), io)
      : [monitors(client)]
    const answer = await withProgress(endpoint, io).send(DESCRIBE, undefined, io.signal)
    list.shown = answer.errno === 0
    const title = toDaemon ? `Tell ${words[1]!.split('.', 1)[0]!} commands:` : 'Monitor commands:'
    if (list.shown) await writeCommands(title, answer.output, toDaemon ? words.slice(2) : words, io)
    else await tellStatus(io, answer)
    return answer.errno
  })
  if (list.shown || io.signal.aborted) return exitCode
  await tell(io, 'The commands of the cluster are not shown: it did not tell them')
  return words.length === 0 ? ExitCode.Ok : exitCode
}

/** Whether the usage says all about a command. */
function isOwn(word: string): boolean {
  if (word === 'tell' || word === 'ping') return false
  return [localCommands, clusterCommands, socketCommands].some(table => Object.hasOwn(table, word))
}

/**
 * Prints commands below a title, in the form of `ceph -h`.
 *
 * @param described the answer to get_command_descriptions
 * @param words what the commands start with
 */
export function writeCommands(title: string, described: Uint8Array, words: readonly string[], io: Io): Promise<void> {
  const list = commandList(parseDescriptions(described), words, terminalSize(io).columns)
  return write(io.stdout, forTerminal(io.stdout, `\n ${title} \n ${'='.repeat(title.length)}\n${list}`))
}
