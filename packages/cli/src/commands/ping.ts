import { CephError } from '@cephwire/codec'
import { withClient } from '../client.js'
import { ExitCode, UsageError, withoutErrnoText } from '../errors.js'
import { printStderr, write } from '../io.js'
import { escapeText, forTerminal } from '../escape.js'
import { withSpinner } from '../terminal/progress.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** Runs `ping mon.ID` or `ping mon.*`, which prints the status of one monitor or of all monitors. */
export async function pingCommand(line: CommandLine, io: Io): Promise<number> {
  const [, recipient, ...others] = line.args
  if (others.length > 0) throw new UsageError(`ping: unexpected argument: ${others.join(' ')}`)
  if (recipient?.startsWith('mon.') !== true) {
    const absent = '"ping" requires a monitor name as argument: "ping mon.<id>"'
    await printStderr(io, recipient === undefined ? absent : '"ping" expects a monitor to ping; try "ping mon.<id>"')
    return ExitCode.Failed
  }
  return withClient(line, io, async client => {
    const all = recipient === 'mon.*'
    let exitCode: number = ExitCode.Ok
    for (const monitor of all ? client.monmap.ranks.map(name => `mon.${name}`) : [recipient]) {
      const text = await ping(client, monitor, io)
      if (text === undefined) exitCode = ExitCode.Failed
      if (all) await write(io.stdout, `${escapeText(monitor)}\n${text ?? 'Error connecting to monitor.'}\n`)
      else if (text !== undefined) await write(io.stdout, `${text}\n`)
    }
    return exitCode
  })
}

/** Pings a monitor and returns its reply as JSON text. On failure, prints the error on stderr and returns undefined. */
async function ping(client: MonClient, monitor: string, io: Io): Promise<string | undefined> {
  try {
    const reply = await withSpinner(`waiting for ${monitor}`, io, client.ping(monitor, { signal: io.signal }))
    return forTerminal(io.stdout, `${JSON.stringify(reply, null, 4)}\n`, { json: true })
  } catch (error) {
    if (io.signal.aborted || !CephError.isCephError(error)) throw error
    await printStderr(io, `Error: ${withoutErrnoText(error)}`)
    return undefined
  }
}
