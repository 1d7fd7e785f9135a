import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { commandToJson } from '@cephwire/commands/words'
import { isJson } from '../argparse/flags.js'
import { tell, write, writeData } from '../io.js'
import { forTerminal } from '../terminal/escape.js'
import { terminalSize } from '../terminal/screen.js'
import type { CommandObject } from '@cephwire/commands/words'
import type { Io } from '../io.js'
import type { CommandAnswer, Endpoint } from './endpoint.js'
import type { RunWords } from './run-words.js'

/** Lines of the terminal that the heading and the prompt need. */
const HEADING = 3
/** The longest time a timer can wait, in milliseconds. */
const LONGEST = 2 ** 31 - 1

/** Repeats a command such as `iostat` until ^C or until it fails. As for `ceph`, a failure is not one of the program. */
export async function poll(
  endpoint: Endpoint,
  command: CommandObject,
  { input, flags }: RunWords,
  io: Io,
  ofManager?: boolean
): Promise<CommandAnswer> {
  const { period, format } = flags
  const polled = new Map([...command, ['poll', true], ['session_id', randomUUID()], ['period', period]] as const)
  const stopped: CommandAnswer = { output: new Uint8Array(0), status: '', errno: 0, errnoName: '' }
  let untilHeading = 0
  try {
    for (;;) {
      const { rows, columns } = terminalSize(io)
      const heading = untilHeading === 0
      untilHeading = heading ? Math.max(rows - HEADING, 1) - 1 : untilHeading - 1
      const json = commandToJson(new Map([...polled, ['width', BigInt(columns)], ['print_header', heading]] as const))
      const answer = await endpoint.send(json, input, io.signal, ofManager)
      const { output, status, errno, errnoName } = answer
      if (errno > 0) {
        await tell(io, `Error: ${errno} ${errnoName}`)
        return { ...answer, errno: 0, errnoName: '' }
      }
      if (status !== '') await tell(io, status)
      const text = output.length === 0 ? '' : `${forTerminal(io.stdout, output, isJson(format))}\n`
      if (text !== '') await writeData(io.stdout, text)
      // As for `ceph`, the caller prints a single answer once more.
      if (period <= 0) return answer
      await sleep(Math.min(period * 1000, LONGEST), undefined, { signal: io.signal })
    }
  } catch (error) {
    if (!io.signal.aborted) throw error
    await write(io.stdout, 'Interrupted\n')
    return stopped
  }
}
