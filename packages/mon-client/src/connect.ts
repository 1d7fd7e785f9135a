import { createSystemClock, createTcpDial } from '@cephwire/messenger'
import { onAbort } from '@cephwire/internal'
import { inTime } from './abort.js'
import { MonClient } from './client.js'
import { loadCredentials, readCredentials, RenewedCredentials } from './config/credentials.js'
import { resolveConfig } from './config/resolve-config.js'
import { MonHuntError, MonTimeoutError } from './errors.js'
import { ProcessHold } from './process-hold.js'
import { isRefusal } from './session/hunt.js'
import type { Clock } from '@cephwire/messenger'
import type { MonHuntAttempt } from './errors.js'
import type { MonClientOptions } from './options.js'

/**
 * Connects to a cluster.
 *
 * @param options not needed if a ceph.conf and a keyring are in their usual places
 * @returns a client with a session and the monmap
 * @throws TypeError or RangeError for an invalid option; ConfigError or KeyringError for an invalid file or variable;
 * AuthError when the cluster refuses the
 * credentials; MonHuntError when no monitor gives a session; MonTimeoutError; the signal's reason
 */
export async function connect(options: MonClientOptions = {}): Promise<MonClient> {
  const config = await resolveConfig(options)
  const { signal } = options
  signal?.throwIfAborted()
  const credentials = new RenewedCredentials(readCredentials(config), () => loadCredentials(config))
  const { ref = true } = options
  const { clock = createSystemClock({ ref }), dial = createTcpDial({ ref }) } = options
  const client = new MonClient(config, credentials, Object.assign({}, options, { clock, dial }))
  await new ProcessHold(!ref).during(() => openInTime(client, config.connectTimeout, clock, signal))
  if (signal?.aborted === true) {
    await client.destroy()
    throw signal.reason
  }
  // The option `signal` ends the client for good; a client that ends first lets go of it.
  const letGo = onAbort(signal, () => void client.destroy())
  void client.closed.then(letGo)
  return client
}

/** After a failure the client is closed. */
async function openInTime(
  client: MonClient,
  timeout: number,
  clock: Clock,
  signal: AbortSignal | undefined
): Promise<void> {
  let beforeDeadline: readonly MonHuntAttempt[] = []
  // Called when the time is over, before the attempts under way are cut short and add their errors.
  const remember = (): object => {
    beforeDeadline = [...client.attempts]
    return {}
  }
  try {
    await inTime('connect', { timeout, signal }, clock, signal => client.open(signal), remember)
  } catch (error) {
    const all = client.attempts
    await client.destroy()
    if (!(error instanceof MonTimeoutError) || all.length === 0) throw error
    throw whyNoSession(beforeDeadline, all, error, client.hasLeftMsgr1 ? MSGR2_ADVICE : '')
  }
}

const MSGR2_ADVICE =
  ': the monitors answer on msgr1 but not on msgr2. Open their msgr2 port, or set msMode to legacy, which is unencrypted'

/** What the deadline has cut short says less than the attempts before it. */
function whyNoSession(
  before: readonly MonHuntAttempt[],
  all: readonly MonHuntAttempt[],
  late: MonTimeoutError,
  advice: string
): Error {
  const refused = all.find(({ error }) => isRefusal(error))
  if (refused !== undefined) return refused.error as Error
  // Of each monitor the last error before the deadline counts, if it has one.
  const last = new Map([...all, ...before].map(attempt => [attempt.addr, attempt]))
  const cause = before.at(-1)?.error ?? late
  return new MonHuntError(`No session within ${late.timeout} ms${advice}`, [...last.values()], { cause })
}
