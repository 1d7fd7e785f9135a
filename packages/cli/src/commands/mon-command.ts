import { withClient } from '../client.js'
import { inputOf, openSink } from '../files.js'
import { reportTypo } from '../help/typos.js'
import { monitors, tellStatus } from './endpoint.js'
import { runWords } from './run-words.js'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** Runs one command of the monitors: its output goes to stdout or -o, its status to stderr. */
export async function monCommand(line: CommandLine, io: Io): Promise<number> {
  const { flags, words } = line
  const typo = await reportTypo(words[0], io)
  if (typo !== undefined) return typo
  const input = await inputOf(flags, io)
  return withClient(line, io, async client => {
    const [osd, verb = '', who] = words
    const scrubs = flags.block && osd === 'osd' && ['scrub', 'deep-scrub'].includes(verb) && who !== undefined
    const scrub = scrubs ? await (await import('./scrub.js')).waitForScrub(client, verb, who, io) : undefined
    const sink = await openSink(flags, io)
    try {
      const answer = await runWords(monitors(client), { words, flags, input }, io)
      await sink.put(answer.output)
      await tellStatus(io, answer)
      await scrub?.over()
      return answer.errno
    } finally {
      await sink.close()
    }
  })
}
