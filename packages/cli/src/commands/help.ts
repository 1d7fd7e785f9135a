import { commandList, parseDescriptions } from '@cephwire/commands/words'
import { commandLine, withClient } from '../client.js'
import { ownCommand } from '../command-table.js'
import { ExitCode } from '../errors.js'
import { commandListPage, flagsPage, generalPage, ownPage, shortUsage } from '../help/own-pages.js'
import { printPage } from '../help/page.js'
import { reportTypo } from '../help/typos.js'
import { tell, write } from '../io.js'
import { isManagerCommand, localCommands } from '../own-commands.js'
import { forTerminal } from '../terminal/escape.js'
import { terminalSize } from '../terminal/screen.js'
import { DESCRIBE, daemon, monitors, tellStatus, withProgress } from './endpoint.js'
import { endpointsOf, targetOf } from './target.js'
import type { Flags } from '../argparse/flags.js'
import type { CommandLine } from '../client.js'
import type { Page } from '../help/page.js'
import type { Io } from '../io.js'

/** Seconds to connect, if no flag sets them. */
const TIMEOUT = 5

/**
 * Handles `--help`. Prints a page of this program without connecting, or else lists the commands of the cluster that start with
 * the words.
 *
 * @returns the exit code
 */
export async function printHelp(flags: Flags, io: Io): Promise<number> {
  const line = await commandLine({ ...flags, connectTimeout: flags.connectTimeout ?? TIMEOUT })
  const { words } = line
  const [first, ...rest] = words
  const page = pageOf(words)
  if (page !== undefined) {
    await printPage(page, io)
    return ExitCode.Ok
  }
  if ((first === 'rados' || first === 'rbd') && !isManagerCommand(words)) {
    return (await localCommands[first]())(['--help', ...rest], io)
  }
  return (await reportTypo(first, io)) ?? listCommands(first === 'commands' ? { ...line, words: rest } : line, io)
}

function pageOf([first, ...rest]: readonly string[]): Page | undefined {
  if (first === undefined || first === 'help') return generalPage
  if (first === 'flags') return flagsPage
  const command = first === 'tell' && rest.length > 0 ? undefined : ownCommand(first)
  return command && ownPage(first, command)
}

/**
 * Prints a usage error below the synopsis of its command.
 *
 * @param name the first word of the command
 * @returns the exit code
 */
export async function reportUsageError(name: string | undefined, message: string, io: Io): Promise<number> {
  // In `rdb -p vms ls` the mistake is the name, although the flag fails first.
  const typo = await reportTypo(name, io)
  if (typo !== undefined) return typo
  await write(io.stderr, `${shortUsage(name)}${message}\n`)
  return ExitCode.Usage
}

/** Lists the commands of the cluster that start with the words, or those of the daemon after `tell`. */
async function listCommands(line: CommandLine, io: Io): Promise<number> {
  const { words, flags } = line
  await printPage(commandListPage, io)
  const list = { shown: false }
  // The time limit also applies to the reply. An option on the command line comes later, and wins.
  const limit = {
    option: 'rados_mon_op_timeout',
    value: String(flags.connectTimeout ?? TIMEOUT),
    source: 'command line'
  }
  const exitCode = await withClient({ ...line, overrides: [limit, ...line.overrides] }, io, async client => {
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
  await tell(io, 'Cannot list the commands: the list comes from the cluster')
  return exitCode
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
