import { formatEntityAddr } from '@cephwire/codec'
import { createTracer, formatFailure, formatOutcome, loggedChannel } from '@cephwire/internal'
import type { EntityAddr } from '@cephwire/codec'
import type { Tracer } from '@cephwire/internal'
import type { MonSubscribeItem } from '@cephwire/messages'
import type { ConMode, Protocol, Message } from '@cephwire/messenger'

/** The monitor, protocol and connection mode of the current session. */
export interface SessionInfo {
  /** The monitor's name in the monmap. */
  readonly monitor: string
  /** Address of the monitor, such as `v2:10.0.0.1:3300/0`. */
  readonly addr: string
  readonly protocol: Protocol
  readonly conMode: ConMode
  /**
   * Round-trip time of the last acknowledged keepalive in milliseconds; undefined until a keepalive has been
   * acknowledged.
   */
  readonly roundTrip: number | undefined
}

/** The state of a client's monitor session, as `watchState()` yields it. */
export type MonClientStatus =
  /** The client is hunting for a monitor. `cause` is the error that ended the previous session. */
  | { readonly state: 'hunting'; readonly cause?: Error }
  /** The client has a session. `monitor` is the monitor's name in the monmap. */
  | { readonly state: 'have_session'; readonly monitor: string; readonly addr: string; readonly globalId: bigint }
  /** The client is closed. `cause` is set if an internal error has closed it. */
  | { readonly state: 'closed'; readonly cause?: Error }

/** Message of the diagnostics channel `ceph:mon:state`: the session state of `client` has changed. */
export type StateDiagnostics = MonClientStatus & { readonly client: object }

/** Message of the diagnostics channel `ceph:mon:hunt`: a hunting round has started. */
export interface HuntDiagnostics {
  /** Monitor addresses that are tried in parallel. */
  readonly addrs: readonly string[]
  /** Maximum duration of the round in milliseconds. */
  readonly interval: number
}

/** Message of the diagnostics channel `ceph:mon:hunt:attempt`: the attempt to connect to one address has failed. */
export interface HuntAttemptDiagnostics {
  readonly addr: string
  readonly error: unknown
}

/**
 * Message of the diagnostics channel `ceph:mon:request:sent`: a request was sent or resent. `client` and `tid` identify
 * it.
 */
export interface RequestSentDiagnostics {
  /** The MonClient that sent the request. */
  readonly client: object
  readonly tid: bigint
  /** Name of the operation without its arguments, such as `command osd pool create`. */
  readonly operation: string
  /** Number of this transmission, starting at 1. */
  readonly attempt: number
  /** Name of the monitor or manager to which the request was last sent, such as `mon.a`; undefined if it was never sent. */
  readonly peer: string | undefined
}

/** Message of the diagnostics channel `ceph:mon:request:end`: a request has settled. */
export interface RequestEndDiagnostics extends Omit<RequestSentDiagnostics, 'attempt'> {
  /** Reason of the rejection; undefined if the request succeeded. */
  readonly error: unknown
  /** Duration of the request in milliseconds, measured from the call. */
  readonly millis: number
}

/** Message of the diagnostics channel `ceph:mon:subscribe`: an MMonSubscribe was sent. */
export interface SubscribeDiagnostics {
  readonly what: ReadonlyMap<string, MonSubscribeItem>
}

/** Message of the diagnostics channel `ceph:mon:map`: a subscription has delivered an update. */
export interface MapDiagnostics {
  /** Name of the subscription, such as `osdmap` or `kv:app/`. */
  readonly name: string
  /** Epoch or version of the update; undefined for unversioned subscriptions such as `config`. */
  readonly version: bigint | undefined
}

/**
 * Message of the diagnostics channel `ceph:mon:tickets`: a ticket renewal has succeeded, or has failed with `error`.
 */
export interface TicketsDiagnostics {
  readonly error: unknown
}

/**
 * Message of the diagnostics channel `ceph:mon:message:unknown`: neither the client nor a handler has consumed a
 * message.
 */
export interface UnknownMessageDiagnostics {
  readonly type: number
  readonly tid: bigint
  /** Total length of the front, middle and data segments in bytes. */
  readonly bytes: number
}

/** Message of the diagnostics channel `ceph:mon:message:error`: a message was dropped, because handling it has thrown. */
export interface MessageErrorDiagnostics {
  readonly type: number
  readonly tid: bigint
  readonly error: unknown
}

/** Message of the diagnostics channel `ceph:mon:daemon`: the client is about to dial a manager, an OSD or an MDS. */
export interface DaemonDiagnostics {
  /** Name of the daemon, such as `osd.3`. */
  readonly name: string
  readonly addr: string
}

/** Context of the tracing channel `ceph:mon:lookup`: one DNS query for the monitors. */
interface LookupTrace {
  readonly name: string
  /** The addresses of a host name, or the SRV records of a service. */
  readonly result?: readonly { readonly address?: string; readonly name?: string }[]
}

/** Returns the name under which the cluster knows a MonClient, and which its logs show too. */
const nameOf = ({ globalId = 0n }: { readonly globalId?: bigint }): string =>
  globalId === 0n ? 'an unauthenticated client' : `client.${globalId}`

function formatState(status: StateDiagnostics): string {
  const client = nameOf(status.client)
  if (status.state === 'have_session') return `${client} has a session with mon.${status.monitor} at ${status.addr}`
  const why = status.cause === undefined ? '' : `: ${formatFailure(status.cause)}`
  return `${client} ${status.state === 'closed' ? 'is closed' : 'has lost its monitor session'}${why}`
}

const formatRequest = ({ client, tid, operation, peer }: Omit<RequestSentDiagnostics, 'attempt'>): string =>
  `${nameOf(client)} ${peer ?? 'unsent'} tid ${tid} ${operation}`

/** The protocol has no message to unsubscribe, so a cancellation looks like a onetime subscription. */
const formatSubscription = ([name, { start, flags }]: readonly [string, MonSubscribeItem]): string =>
  `${name} ${flags === 0 ? 'from' : 'ends after one update from'} ${start}`

const stateChannel = loggedChannel('ceph:mon:state', formatState)
const huntChannel = loggedChannel(
  'ceph:mon:hunt',
  ({ addrs, interval }: HuntDiagnostics) =>
    `hunting for a monitor among ${addrs.join(', ')} for ${Math.round(interval)} ms`
)
const huntAttemptChannel = loggedChannel(
  'ceph:mon:hunt:attempt',
  ({ addr, error }: HuntAttemptDiagnostics) => `${addr} gave no monitor session: ${formatFailure(error)}`
)
const requestSentChannel = loggedChannel(
  'ceph:mon:request:sent',
  (sent: RequestSentDiagnostics) => `${formatRequest(sent)}: sent, attempt ${sent.attempt}`
)
const requestEndChannel = loggedChannel(
  'ceph:mon:request:end',
  (end: RequestEndDiagnostics) => `${formatRequest(end)}: ${formatOutcome(end.error, end.millis)}`
)
const subscribeChannel = loggedChannel(
  'ceph:mon:subscribe',
  ({ what }: SubscribeDiagnostics) => `subscriptions set: ${Array.from(what, formatSubscription).join(', ')}`
)
const mapChannel = loggedChannel('ceph:mon:map', ({ name, version }: MapDiagnostics) =>
  version === undefined ? `received ${name}` : `received ${name} ${version}`
)
const ticketsChannel = loggedChannel('ceph:mon:tickets', ({ error }: TicketsDiagnostics) =>
  error === undefined ? 'tickets renewed' : `tickets not renewed: ${formatFailure(error)}`
)
const daemonChannel = loggedChannel('ceph:mon:daemon', ({ name, addr }: DaemonDiagnostics) => `${name} is at ${addr}`)
const unknownMessageChannel = loggedChannel(
  'ceph:mon:message:unknown',
  ({ type, tid, bytes }: UnknownMessageDiagnostics) => `ignored a message of type ${type}, tid ${tid}, ${bytes} bytes`
)
// The error is left out, because that of a JSON parser quotes its input.
const messageErrorChannel = loggedChannel(
  'ceph:mon:message:error',
  ({ type, tid }: MessageErrorDiagnostics) => `dropped a malformed message of type ${type}, tid ${tid}`
)

export const traceLookup: Tracer<LookupTrace> = createTracer('ceph:mon:lookup', ({ name, result }: LookupTrace) => {
  const answers = result?.map(({ address, name }) => address ?? name)
  return `DNS lookup of ${name}${answers === undefined ? '' : ` (${answers.join(', ')})`}`
})

export function publishDaemon(name: string, addr: EntityAddr): void {
  if (daemonChannel.hasSubscribers)
    daemonChannel.publish({ name, addr: formatEntityAddr(addr) } satisfies DaemonDiagnostics)
}

export function publishState(client: object, status: MonClientStatus): void {
  if (stateChannel.hasSubscribers) stateChannel.publish({ client, ...status } satisfies StateDiagnostics)
}

export function publishHunt(addrs: () => readonly string[], interval: number): void {
  if (huntChannel.hasSubscribers) huntChannel.publish({ addrs: addrs(), interval } satisfies HuntDiagnostics)
}

export function publishHuntAttempt(attempt: HuntAttemptDiagnostics): void {
  if (huntAttemptChannel.hasSubscribers) huntAttemptChannel.publish({ ...attempt })
}

export function publishRequestSent(
  client: object,
  tid: bigint,
  operation: string,
  attempt: number,
  peer: string | undefined
): void {
  if (!requestSentChannel.hasSubscribers) return
  requestSentChannel.publish({ client, tid, operation, attempt, peer } satisfies RequestSentDiagnostics)
}

/** Publishes on `ceph:mon:request:end`. `createMessage` is called only if the channel has a subscriber. */
export function publishRequestEnd(createMessage: () => RequestEndDiagnostics): void {
  if (requestEndChannel.hasSubscribers) requestEndChannel.publish(createMessage())
}

export function publishSubscribe(what: ReadonlyMap<string, MonSubscribeItem>): void {
  if (subscribeChannel.hasSubscribers) subscribeChannel.publish({ what } satisfies SubscribeDiagnostics)
}

export function publishMap(name: string, version: bigint | undefined): void {
  if (mapChannel.hasSubscribers) mapChannel.publish({ name, version } satisfies MapDiagnostics)
}

export function publishTickets(error?: unknown): void {
  if (ticketsChannel.hasSubscribers) ticketsChannel.publish({ error } satisfies TicketsDiagnostics)
}

export function publishUnknownMessage({ type, tid, front, middle, data }: Message): void {
  if (!unknownMessageChannel.hasSubscribers) return
  const bytes = front.length + middle.length + data.length
  unknownMessageChannel.publish({ type, tid, bytes } satisfies UnknownMessageDiagnostics)
}

export function publishMessageError({ type, tid }: Message, error: unknown): void {
  if (messageErrorChannel.hasSubscribers)
    messageErrorChannel.publish({ type, tid, error } satisfies MessageErrorDiagnostics)
}
