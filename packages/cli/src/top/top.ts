import { custom } from '@cephwire/commands'
import { observe } from '@cephwire/observe'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { openLineDisplay, openLiveScreen } from './display.js'
import type { Question } from './lists.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** Shows the cluster on the whole screen until `q` or ^C. Without a terminal it prints a line for each change. */
export async function topCommand(line: CommandLine, io: Io): Promise<number> {
  const { words } = line
  if (words.length > 1) throw new UsageError(`top: ${words.slice(1).join(' ')} makes no sense here`)
  const terminal = { hungUp: false }
  const exitCode = await withClient(line, io, client => top(client, io, () => (terminal.hungUp = true)))
  // The terminal may be gone. Node would try to reset it in exit(), and abort.
  if (terminal.hungUp) process.kill(process.pid, 'SIGHUP')
  return exitCode
}

async function top(client: MonClient, io: Io, hungUp: () => void): Promise<number> {
  const observation = observe(client, { signal: io.signal })
  const quit = (): void => void observation.close()
  const failed = new AbortController()
  const init = {
    io,
    subject: {
      sources: () => observation,
      ask: async (question: Question) => (await client.command(custom(question), { signal: io.signal })).text()
    },
    quit,
    fail(error: unknown) {
      failed.abort(error)
      quit()
    },
    hungUp() {
      hungUp()
      quit()
    }
  }
  const display = openLiveScreen(init) ?? openLineDisplay(init)
  observation.onChange(() => display.changed())
  try {
    await observation.ended
  } catch (error) {
    // The signal is a normal way to quit.
    if (!io.signal.aborted) throw error
  } finally {
    quit()
    display.close()
  }
  failed.signal.throwIfAborted()
  return ExitCode.Ok
}
