import { TicketStore } from '@cephwire/auth'
import { decodeFront, encodeMessage, ping as pingMessage } from '@cephwire/messages'
import { withTimeout } from '../abort.js'
import { MonSessionError } from '../errors.js'
import { connectToMonitor, exchange } from '../session/mon-connection.js'
import type { Message } from '@cephwire/messenger'
import type { ClientContext } from '../context.js'
import type { MonSessionInit } from '../session/mon-connection.js'
import type { MonTarget } from '../session/targets.js'
import type { WaitOptions } from '../call-options.js'

type PingContext = Pick<ClientContext, 'calls' | 'monmaps' | 'keeper' | 'sessionInit' | 'clock'>

/** Pings one monitor by name and returns its status report. */
export async function ping(
  { calls, monmaps, keeper, sessionInit }: PingContext,
  monitor: string,
  options: WaitOptions
): Promise<unknown> {
  const target = monmaps.find(monitor)
  return calls.withTimeout(`ping of mon.${target.name}`, options, signal =>
    pingMonitor(target, sessionInit, signal, keeper.tickets)
  )
}

/** Pings every monitor in the monmap in parallel, and returns one promise for each. */
export function pingAll(
  { monmaps, keeper, sessionInit, clock }: PingContext,
  timeout: number,
  signal: AbortSignal
): readonly Promise<unknown>[] {
  return monmaps.addresses.map(target =>
    withTimeout(`ping of mon.${target.name}`, { timeout, signal }, clock, signal =>
      pingMonitor(target, sessionInit, signal, keeper.tickets)
    )
  )
}

/**
 * Requests one monitor's status on a separate connection. A monitor replies to MPing without a quorum, but on msgr2 the
 * client has to authenticate first, which needs a quorum or valid tickets.
 * @param tickets tickets to authenticate with, which are updated in place. Default: none, so the connection gets its
 *   own global_id.
 * @returns `{ health, mon_status }`
 * @throws connection and authentication errors; MonSessionError; the signal's reason
 */
async function pingMonitor(
  target: MonTarget,
  init: MonSessionInit,
  signal: AbortSignal,
  tickets = new TicketStore()
): Promise<unknown> {
  const method = init.credentials.methods[0]!
  const { connection } = await connectToMonitor(method, target, init, tickets, signal)
  const own = { connection, messages: connection[Symbol.asyncIterator]() }
  const request = encodeMessage(pingMessage, { text: '' })
  return parseReply(await exchange(own, request, ({ type }) => type === pingMessage.type, signal, `mon.${target.name}`))
}

function parseReply(message: Message): unknown {
  const { text } = decodeFront(pingMessage, message)
  try {
    return JSON.parse(text)
  } catch (cause) {
    throw new MonSessionError('The reply to a ping is not JSON', { cause })
  }
}
