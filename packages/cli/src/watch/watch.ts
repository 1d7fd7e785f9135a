import { LogLevel } from '@cephwire/mon-client'
import { parseOwnFlags } from '../builtin-flags.js'
import { withClient } from '../client.js'
import { ExitCode, UsageError } from '../errors.js'
import { printStderr, write, writeData } from '../io.js'
import { escapeLine, stringify } from '../escape.js'
import { formatTimespan } from '../terminal/units.js'
import { kindNames, kindOf } from './kinds.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { Io, Output } from '../io.js'
import type { Change, Kind } from './kinds.js'

/** Runs `cephwire watch`: prints a line for each change that the monitors report, until ^C. */
export async function watchCommand(line: CommandLine, io: Io): Promise<number> {
  const { kind, count, print } = parse(line)
  return withClient(line, io, async client => {
    const enough = new AbortController()
    const end = (): void => enough.abort()
    const signal = AbortSignal.any([io.signal, enough.signal])
    const reported = reportSession(client, io.stderr, Date.now).catch(end)
    let left = count
    try {
      await kind.watch({
        client,
        signal,
        now: Date.now,
        warn: text => write(io.stderr, text),
        emit: async change => {
          if (signal.aborted) return
          await writeData(io.stdout, print(change))
          if (--left <= 0) end()
        }
      })
    } catch (error) {
      if (!signal.aborted || error !== signal.reason) throw error
    } finally {
      await client.destroy()
      await reported
    }
    return ExitCode.Ok
  })
}

interface WatchArguments {
  readonly kind: Kind
  /** Number of changes that `cephwire watch` prints before it exits (`--count`). */
  readonly count: number
  readonly print: (change: Change) => string
}

/**
 * Parses the arguments of `cephwire watch`.
 * @throws UsageError if they are invalid
 */
function parse({ flags, args: [, ...args] }: CommandLine): WatchArguments {
  const { format = 'plain' } = flags
  const { values, positionals } = parseOwnFlags('watch', args)
  const [name, ...others] = positionals
  if (name === undefined) throw new UsageError(`watch: expected one of ${kindNames.join(', ')}`)
  const [word = 'info'] = name === 'log' ? others.splice(0, 1) : []
  const level = Object.values(LogLevel).find(level => level === word)
  if (level === undefined)
    throw new UsageError(`watch: unknown level ${word}, expected one of ${Object.values(LogLevel).join(', ')}`)
  const kind = kindOf(name, level)
  if (kind === undefined) throw new UsageError(`watch: cannot watch ${name}, expected one of ${kindNames.join(', ')}`)
  if (others.length > 0) throw new UsageError(`watch: unexpected argument: ${others.join(' ')}`)
  const count = values.count === undefined ? Infinity : /^\d{1,9}$/.test(values.count) ? Number(values.count) : 0
  if (count < 1) throw new UsageError('watch: --count requires a positive integer')
  return { kind, count, print: format === 'plain' ? plainLines : ({ json }) => `${stringify(json)}\n` }
}

function plainLines({ stamp, subject, lines }: Change): string {
  const head = subject === '' ? stamp : `${stamp} ${subject}`
  return lines.map(text => `${escapeLine(`${head} ${text}`)}\n`).join('')
}

/** Reports on stderr when the monitor session is lost and re-established. Resolves when the client closes. */
export async function reportSession(
  client: Pick<MonClient, 'watchState'>,
  stderr: Output,
  now: () => number
): Promise<void> {
  let lostAt: number | undefined
  for await (const status of client.watchState()) {
    if (status.state === 'hunting') {
      lostAt ??= now()
      const cause = status.cause === undefined ? '' : `: ${status.cause.message}`
      await printStderr({ stderr }, escapeLine(`Session lost${cause}; hunting for a monitor`))
    } else if (status.state === 'have_session' && lostAt !== undefined) {
      const after = formatTimespan((now() - lostAt) / 1000)
      lostAt = undefined
      await printStderr({ stderr }, escapeLine(`Reconnected to mon.${status.monitor} after ${after}`))
    }
  }
}
