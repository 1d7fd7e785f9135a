import { Errno } from '@cephwire/codec'
import { decodeFront } from '@cephwire/messages'
import { fail } from '../errors.js'
import type { Message } from '@cephwire/messenger'
import type { MessageCodec } from '@cephwire/messages'
import type { CommandInit } from '../command/command-table.js'
import type { MonSession, SubscriptionKind } from '../connection/mon-session.js'

/** What one service of a monitor answers. Its state is in the ClusterState. */
export interface Service {
  readonly commands?: readonly CommandInit[]
  readonly messages?: readonly MessageHandler[]
  readonly subscriptions?: readonly SubscriptionKind[]
}

/** What a monitor does with messages of one type. */
export interface MessageHandler {
  readonly type: number
  /** Whether a peer that has not authenticated may send it: authentication, ping and tell. */
  readonly anonymous: boolean
  /** Whether a monitor out of the quorum takes it. */
  readonly alone: boolean
  /** @throws CodecError when the front is not such a message */
  readonly handle: (session: MonSession, message: Message) => void
}

export function onMessage<T>(
  codec: MessageCodec<T>,
  handle: (session: MonSession, value: T, message: Message) => void,
  { anonymous = false, alone = false }: Partial<Pick<MessageHandler, 'anonymous' | 'alone'>> = {}
): MessageHandler {
  const decoded = (session: MonSession, message: Message): void => handle(session, decodeFront(codec, message), message)
  return { type: codec.type, anonymous, alone, handle: decoded }
}

/** A subscription to a map that is always sent whole. */
export const mapSubscription = (
  name: string,
  topic: 'monmap' | 'mgrmap' | 'fsmap' | 'servicemap',
  service: string | undefined,
  send: (session: MonSession) => void
): SubscriptionKind => ({
  ...{ names: [name], topic, service },
  check(session, { next }) {
    const { epoch } = session.monitor.cluster.state[topic]
    if (next > epoch) return undefined
    send(session)
    return epoch
  }
})

/** An optional argument: the epoch of a map. */
export const EPOCH = 'name=epoch,type=CephInt,range=0,req=false'

/** @throws CommandError always */
export function noMap(epoch: number): never {
  throw fail(Errno.ENOENT, `there is no map for epoch ${epoch}`)
}
