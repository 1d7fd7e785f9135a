import { CephError } from '@cephwire/codec'
import { complete, parseDescriptions, withNames } from '@cephwire/commands/words'
import { parseFlags, withCephArgs } from '../argparse/flags.js'
import { commandLine, withClient } from '../client.js'
import { DESCRIBE, daemon, monitors } from '../commands/endpoint.js'
import { targetOf } from '../commands/target.js'
import { ExitCode } from '../errors.js'
import { write } from '../io.js'
import { clusterCommands, localCommands, socketCommands } from '../own-commands.js'
import { escapeLine } from '../terminal/escape.js'
import { namesOf } from './names.js'
import { flagValues, flagWords, formatsOf, ownWords } from './own-words.js'
import type { Candidate } from '@cephwire/commands/words'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Endpoint } from '../commands/endpoint.js'
import type { Io } from '../io.js'

const nothing = { candidates: [] }

/**
 * `cephwire --completion WORDS…`: prints the words that can follow, a line each. Shells call this with the line that the
 * user types, with all flags, up to the cursor.
 *
 * @returns the exit code; 0 if nothing can follow
 */
export async function answerCompletion(args: readonly string[], io: Io): Promise<number> {
  const begun = args.at(-1) ?? ''
  const before = args.slice(0, -1)
  const offer = async (words: readonly string[]): Promise<number> => {
    await printCandidates(withNames(nothing, words, begun), '', io)
    return ExitCode.Ok
  }
  if (Object.hasOwn(localCommands, before[0] ?? '')) return offer((await ownWords(before, begun)) ?? [])
  const dashes = before.includes('--')
  const line = await lineOf(before, io)
  // A line that ends with a flag may still lack the value.
  const [name] = (line ?? (await lineOf(before.slice(0, -1), io)))?.words ?? []
  const values = dashes ? undefined : flagValues(before, begun, formatsOf(name))
  if (values !== undefined) return offer(values)
  if (line === undefined) return offer([])
  const { words } = line
  const flags = begun.startsWith('-') && !dashes ? flagWords : []
  const ours = await ownWords(words, begun)
  if (ours !== undefined) return offer([...ours, ...flags])
  if (words.length === 0 && flags.length > 0) return offer(flags)
  return completion({ ...line, words: [...words, begun] }, io, [...flags, ...firstWords(words, before)])
}

/** Parses the words before the last one. Returns undefined if their flags are wrong. */
async function lineOf(before: readonly string[], io: Io): Promise<CommandLine | undefined> {
  try {
    return await commandLine(parseFlags(withCephArgs(before, io.env['CEPH_ARGS'])))
  } catch (error) {
    if (CephError.isCephError(error)) return undefined
    throw error
  }
}

/** Commands of this program. Local ones must stand in front of all flags. */
function firstWords(words: readonly string[], before: readonly string[]): readonly string[] {
  if (words.length > 0) return []
  const local = before.length === 0 ? Object.keys(localCommands) : []
  return [...local, ...Object.keys(clusterCommands), ...Object.keys(socketCommands)]
}

/** Seconds to connect and to answer. Nobody waits longer for TAB. */
const TIMEOUT = 3

/** Words that can follow, and a help text that is shown if there are none. */
interface Offer {
  readonly candidates: readonly Candidate[]
  readonly hint: string
}

/**
 * `--completion` anywhere in the command line: prints the words that can follow, by the commands and names of the cluster.
 *
 * @param own more words, which are printed even without a cluster
 */
export async function completion(line: CommandLine, io: Io, own: readonly string[] = []): Promise<number> {
  const { words } = line
  const flags = { ...line.flags, connectTimeout: line.flags.connectTimeout ?? TIMEOUT }
  let offer: Offer = { ...nothing, hint: '' }
  const exitCode = await withClient({ ...line, flags }, io, async client => {
    const late = AbortSignal.timeout(TIMEOUT * 1000)
    try {
      offer = await offerOf(client, words, AbortSignal.any([io.signal, late]))
    } catch (error) {
      if (io.signal.aborted || !late.aborted) throw error
    }
    return ExitCode.Ok
  })
  await printCandidates(withNames(offer, own, words.at(-1) ?? ''), offer.hint, io)
  return exitCode
}

async function offerOf(client: MonClient, words: readonly string[], signal: AbortSignal): Promise<Offer> {
  const cluster = monitors(client)
  const begun = words.at(-1) ?? ''
  const toDaemon = words[0] === 'tell' || words[0] === 'ping'
  if (toDaemon && words.length === 2) {
    const mons = (await namesOf('mon', cluster, signal)).map(name => `mon.${name}`)
    const osds = words[0] === 'ping' ? [] : (await namesOf('osd', cluster, signal)).map(id => `osd.${id}`)
    return { candidates: withNames(nothing, words[0] === 'ping' ? mons : ['mgr', ...mons, ...osds], begun), hint: '' }
  }
  const target = words.length > 2 ? targetOf(words) : undefined
  const endpoint = target?.kind === 'told' ? daemon(client, target.target) : cluster
  const { errno, output } = await endpoint.send(DESCRIBE, undefined, signal)
  if (errno > 0) return { ...nothing, hint: '' }
  const found = complete(parseDescriptions(output), toDaemon ? words.slice(2) : words)
  const names = await Promise.all(found.kinds.map(kind => namesOf(kind, cluster, signal)))
  const hint = found.commands.length === 1 ? found.commands[0]!.help : ''
  return { candidates: withNames(found, names.flat(), begun), hint }
}

/** Words without a meaning for a shell. It inserts words as they are, so names from the cluster must not have others. */
const plain = /^[\w.:@%+,/=-]+$/

/**
 * Prints a line for each word. If there is none, it prints the hint after a line with a space, like `ceph`: then the shell
 * shows the hint and inserts nothing. With `CEPHWIRE_COMPLETION=described` in the environment, lines have a tab and the help
 * of the command, and there is no line with a space.
 */
export async function printCandidates(candidates: readonly Candidate[], hint: string, io: Io): Promise<void> {
  const described = io.env['CEPHWIRE_COMPLETION'] === 'described'
  const words = candidates.filter(({ word }) => plain.test(word))
  const lines = words.map(({ word, help }) => (described && help !== '' ? `${word}\t${escapeLine(help)}` : word))
  if (lines.length === 0 && hint !== '') lines.push(...(described ? [] : [' ']), `#${escapeLine(hint)}`)
  await write(io.stdout, lines.map(line => `${line}\n`).join(''))
}

/** The words that TAB offers at the prompt, and the start of a word that they replace. */
export async function completeLine(
  endpoint: Endpoint,
  line: string,
  signal: AbortSignal
): Promise<readonly [words: readonly string[], begun: string]> {
  const words = line.trimStart().split(/\s+/)
  const begun = words.at(-1)!
  // The prompt is deaf meanwhile, also to ^C.
  const inTime = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT * 1000)])
  const { errno, output } = await endpoint.send(DESCRIBE, undefined, inTime)
  if (errno > 0) return [[], begun]
  const { candidates } = complete(parseDescriptions(output), words)
  const offered = candidates.filter(({ word }) => plain.test(word))
  return [offered.map(({ word }) => (offered.length === 1 ? `${word} ` : word)), begun]
}
