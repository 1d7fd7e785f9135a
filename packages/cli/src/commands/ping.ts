import { CephError } from '@cephwire/codec'
import { withClient } from '../client.js'
import { ExitCode, UsageError, withoutErrnoText } from '../errors.js'
import { tell, write } from '../io.js'
import { escapeText, forTerminal } from '../terminal/escape.js'
import { whileWaiting } from '../terminal/progress.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** `ping mon.a`, `ping mon.*`: prints the state of monitors. */
export async function pingCommand(line: CommandLine, io: Io): Promise<number> {
  const [, who, ...others] = line.words
  if (others.length > 0) throw new UsageError(`ping: ${others.join(' ')} makes no sense here`)
  if (who?.startsWith('mon.') !== true) {
    const absent = '"ping" requires a monitor name as argument: "ping mon.<id>"'
    await tell(io, who === undefined ? absent : '"ping" expects a monitor to ping; try "ping mon.<id>"')
    return ExitCode.Failed
  }
  return withClient(line, io, async client => {
    const all = who === 'mon.*'
    let exitCode: number = ExitCode.Ok
    for (const monitor of all ? client.monmap.ranks.map(name => `mon.${name}`) : [who]) {
      const text = await ping(client, monitor, io)
      if (text === undefined) exitCode = ExitCode.Failed
      if (all) await write(io.stdout, `${escapeText(monitor)}\n${text ?? 'Error connecting to monitor.'}\n`)
      else if (text !== undefined) await write(io.stdout, `${text}\n`)
    }
    return exitCode
  })
}

/** @returns undefined without an answer, which is then reported on stderr */
async function ping(client: MonClient, monitor: string, io: Io): Promise<string | undefined> {
  try {
    const answer = await whileWaiting(`waiting for ${monitor}`, io, client.ping(monitor, { signal: io.signal }))
    return forTerminal(io.stdout, `${JSON.stringify(answer, null, 4)}\n`, true)
  } catch (error) {
    if (io.signal.aborted || !CephError.isCephError(error)) throw error
    await tell(io, `Error: ${withoutErrnoText(error)}`)
    return undefined
  }
}
