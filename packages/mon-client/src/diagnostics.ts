import { channel } from 'node:diagnostics_channel'
import type { MonSubscribeItem } from '@cephwire/messages'
import type { Message } from '@cephwire/messenger'

/** What became of a client's session. */
export type MonClientStatus =
  /** Looking for a monitor; `cause` is what ended the session before. */
  | { readonly state: 'hunting'; readonly cause?: Error }
  /** A session with a monitor, by its name in the monmap. */
  | { readonly state: 'have_session'; readonly monitor: string; readonly addr: string; readonly globalId: bigint }
  | { readonly state: 'closed' }

/** `ceph:mon:state`: the state of a client's session has changed. `client` says which client it is. */
export type StateDiagnostics = MonClientStatus & { readonly client: object }

/** `ceph:mon:hunt`: a round of tries begins. */
export interface HuntDiagnostics {
  /** Addresses that are tried at the same time. */
  readonly addrs: readonly string[]
  /** Milliseconds that the round may last. */
  readonly interval: number
}

/** `ceph:mon:hunt:attempt`: one address did not do. */
export interface HuntAttemptDiagnostics {
  readonly addr: string
  readonly error: unknown
}

/** `ceph:mon:request:sent`: a request was sent or resent. `client` and `tid` together identify it. */
export interface RequestSentDiagnostics {
  /** The MonClient. */
  readonly client: object
  readonly tid: bigint
  /** The request without its arguments, such as `command osd pool create`. */
  readonly operation: string
  /** Number of the transmission, from 1. */
  readonly attempt: number
}

/** `ceph:mon:request:end`: a request has settled. */
export interface RequestEndDiagnostics extends Omit<RequestSentDiagnostics, 'attempt'> {
  /** Reason of the rejection; undefined if the request succeeded. */
  readonly error: unknown
  /** Milliseconds since the call. */
  readonly millis: number
}

/** `ceph:mon:subscribe`: subscriptions were sent. */
export interface SubscribeDiagnostics {
  readonly what: ReadonlyMap<string, MonSubscribeItem>
}

/** `ceph:mon:map`: something came by a subscription. */
export interface MapDiagnostics {
  /** The subscription: `osdmap`, `kv:app/`. */
  readonly name: string
  /** Epoch or version; undefined if it has none, such as `config`. */
  readonly version: bigint | undefined
}

/** `ceph:mon:tickets`: tickets were renewed on the live session, or were not. */
export interface TicketsDiagnostics {
  readonly error: unknown
}

/** `ceph:mon:message:unknown`: a message that nobody took. */
export interface UnknownMessageDiagnostics {
  readonly type: number
  readonly tid: bigint
  /** Of front, middle and data. */
  readonly bytes: number
}

const stateChannel = channel('ceph:mon:state')
const huntChannel = channel('ceph:mon:hunt')
const huntAttemptChannel = channel('ceph:mon:hunt:attempt')
const requestSentChannel = channel('ceph:mon:request:sent')
const requestEndChannel = channel('ceph:mon:request:end')
const subscribeChannel = channel('ceph:mon:subscribe')
const mapChannel = channel('ceph:mon:map')
const ticketsChannel = channel('ceph:mon:tickets')
const unknownMessageChannel = channel('ceph:mon:message:unknown')

export function publishState(client: object, status: MonClientStatus): void {
  if (stateChannel.hasSubscribers) stateChannel.publish({ client, ...status } satisfies StateDiagnostics)
}

export function publishHunt(addrs: () => readonly string[], interval: number): void {
  if (huntChannel.hasSubscribers) huntChannel.publish({ addrs: addrs(), interval } satisfies HuntDiagnostics)
}

export function publishHuntAttempt(attempt: HuntAttemptDiagnostics): void {
  if (huntAttemptChannel.hasSubscribers) huntAttemptChannel.publish({ ...attempt })
}

export function publishRequestSent(client: object, tid: bigint, operation: string, attempt: number): void {
  if (!requestSentChannel.hasSubscribers) return
  requestSentChannel.publish({ client, tid, operation, attempt } satisfies RequestSentDiagnostics)
}

/** @param ended returns the message; called only if the channel has a subscriber */
export function publishRequestEnd(ended: () => RequestEndDiagnostics): void {
  if (requestEndChannel.hasSubscribers) requestEndChannel.publish(ended())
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
