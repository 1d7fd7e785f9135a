import { shellWords } from '@cephwire/commands/words'
import { givenFlags, isJson, parseFlags, spellings } from '../argparse/flags.js'
import { withClient } from '../client.js'
import { completeLine } from '../completion/completion.js'
import { ExitCode, OutputError, UsageError, failureOf } from '../errors.js'
import { inputOf } from '../files.js'
import { tell, withSignal, write, writeData } from '../io.js'
import { forTerminal } from '../terminal/escape.js'
import { TerminalLines, linesOf } from '../terminal/lines.js'
import { daemon, monitors, tellStatus, withKnownCommands } from './endpoint.js'
import { runWords } from './run-words.js'
import { tryTarget } from './target.js'
import type { Flags } from '../argparse/flags.js'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

const PROMPT = 'ceph> '
/** Words that leave the prompt. */
const farewells: ReadonlySet<string> = new Set(['q', 'quit', 'Q', 'exit'])

/** Runs a command for each line of stdin, all in one session. A command that fails does not end it. */
export async function interactive(line: CommandLine, io: Io): Promise<number> {
  const input = await inputOf(line.flags, io)
  return withClient(line, io, async client => {
    const cluster = withKnownCommands(monitors(client))
    const run = async (text: string, io: Io): Promise<void> => {
      const own = parseLineFlags(shellWords(text))
      const words = own.status ? ['status', ...own.rest] : own.rest
      const target = await tryTarget(words, io)
      if (target === undefined) return
      if (words[0] === 'tell') return tell(io, "Can not use 'tell' in interactive mode.")
      const format = own.format ?? line.flags.format
      const endpoint = target.kind === 'told' ? daemon(client, target.target) : cluster
      const answer = await runWords(endpoint, { words, flags: { ...line.flags, format }, input }, io)
      await tellStatus(io, answer)
      if (answer.errno > 0 || answer.output.length === 0) return
      await writeData(io.stdout, `${forTerminal(io.stdout, answer.output, isJson(format))}\n`)
    }
    const runLine = async (text: string, io: Io): Promise<void> => {
      try {
        await run(text, io)
      } catch (error) {
        if (error instanceof OutputError) throw error
        if (io.signal.aborted) await write(io.stdout, 'Interrupted\n')
        else await write(io.stderr, `${failureOf(error, 'command').line}\n`)
      }
    }
    // What is typed is shown on stdout.
    if (io.stdin.isTTY === true && io.stdout.isTTY === true) {
      await atTerminal(new TerminalLines(io, PROMPT, line => completeLine(cluster, line, io.signal)), runLine, io)
    } else {
      for await (const text of linesOf(io.stdin)) {
        if (io.stdin.isTTY === true && farewells.has(text.trim())) break
        if (text.trim() !== '') await runLine(text, io)
        io.signal.throwIfAborted()
      }
    }
    if (isJson(line.flags.format)) await write(io.stdout, '\n')
    return ExitCode.Ok
  })
}

/** Parses the flags of one line. @throws UsageError for a flag that would have no effect, such as `-n` or `--proxy` */
function parseLineFlags(words: readonly string[]): Flags {
  const refused = givenFlags(words).find(flag => flag !== 'format' && flag !== 'status')
  if (refused === undefined) return parseFlags(words)
  throw new UsageError(`${spellings[refused].join('/')} cannot be used in interactive mode`)
}

/** Asks for lines until the user leaves. ^C ends a command that is running, not the prompt. */
async function atTerminal(lines: TerminalLines, run: (text: string, io: Io) => Promise<void>, io: Io): Promise<void> {
  try {
    for (;;) {
      const text = (await lines.next())?.trimEnd()
      if (text === undefined) return await write(io.stdout, '\n')
      if (farewells.has(text)) return
      if (text === '') continue
      const stop = new AbortController()
      lines.interrupted = () => stop.abort()
      await run(text, withSignal(io, stop.signal))
      if (io.signal.aborted) return
    }
  } finally {
    lines.close()
  }
}
