/*
  Who watches an object, and notifications     src/osd/Watch.cc

  A watch outlives the connection of its client for a while. Notifications wait for it meanwhile.
*/
import { decode, encode, EntityType, Errno, ownBytes } from '@cephwire/codec'
import { encodeMessage, watchNotify } from '@cephwire/messages'
import {
  listWatchersOutput,
  notifyAckInput,
  notifyInput,
  notifyResult,
  OsdOpCode,
  OsdWatchOp,
  watchUnion
} from '@cephwire/messages/osd-ops'
import { setTimer } from '@cephwire/internal'
import { CommandError, fail } from '../errors.js'
import type { EntityAddr } from '@cephwire/codec'
import type { MWatchNotify } from '@cephwire/messages'
import type { Clock, Connection } from '@cephwire/messenger'
import type { StepInput, StepOutput } from './steps.js'

/** Who asks. */
export interface Client {
  readonly globalId: bigint
  readonly addr: EntityAddr
  readonly connection: Connection
}

interface Watch {
  readonly client: bigint
  readonly cookie: bigint
  readonly addr: EntityAddr
  /** Milliseconds without a sign of life. */
  readonly timeout: number
  /** Undefined while the client is away. */
  connection: Connection | undefined
  /** Stops the clock that ends the watch. */
  keepAlive: () => void
}

interface Notify {
  readonly id: bigint
  readonly object: string
  readonly by: Client
  readonly cookie: bigint
  readonly payload: Uint8Array
  readonly waitsFor: Set<Watch>
  readonly replies: { readonly gid: bigint; readonly cookie: bigint; readonly reply: Uint8Array }[]
  stopWaiting: () => void
}

/** CEPH_WATCH_EVENT_* */
const Event = { Notify: 1, NotifyComplete: 2, Disconnect: 3 } as const
/** osd_client_watch_timeout */
const WATCH_TIMEOUT = 30
const ENOTCONN = 107

const watchSteps: ReadonlySet<number> = new Set([
  OsdOpCode.Watch,
  OsdOpCode.Notify,
  OsdOpCode.NotifyAck,
  OsdOpCode.ListWatchers
])

export const isWatchStep = ({ step }: StepInput): boolean => watchSteps.has(step.op)

/** All watches and notifications of a cluster. */
export class Watches {
  readonly #clock: Clock
  readonly #byObject = new Map<string, Set<Watch>>()
  readonly #notifies = new Map<bigint, Notify>()
  #lastNotify = 0n

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Does one of the steps about watching. @param object its key in the store @throws CommandError */
  run(object: string, { step, input }: StepInput, client: Client): StepOutput {
    switch (step.op) {
      case OsdOpCode.Watch:
        return this.#watch(object, decode(watchUnion, step.union.subarray(0, watchUnion.min)), client)
      case OsdOpCode.Notify:
        return this.#notify(object, Buffer.from(step.union).readBigUInt64LE(), decode(notifyInput, input), client)
      case OsdOpCode.NotifyAck:
        return this.#acknowledge(object, decode(notifyAckInput, input), client)
      default:
        return {
          output: encode(listWatchersOutput, { entries: this.#listed(object) }, client.connection.peer.features)
        }
    }
  }

  /** The client's connection has ended: its watches wait for another one. */
  disconnected(connection: Connection): void {
    for (const watches of this.#byObject.values()) {
      for (const watch of watches) if (watch.connection === connection) watch.connection = undefined
    }
  }

  /** The object is gone. */
  removed(object: string): void {
    for (const watch of this.#byObject.get(object) ?? []) this.#end(object, watch)
  }

  stop(): void {
    for (const watches of this.#byObject.values()) for (const { keepAlive } of watches) keepAlive()
    for (const { stopWaiting } of this.#notifies.values()) stopWaiting()
    this.#byObject.clear()
    this.#notifies.clear()
  }

  #find(object: string, client: bigint, cookie: bigint): Watch | undefined {
    return [...(this.#byObject.get(object) ?? [])].find(watch => watch.client === client && watch.cookie === cookie)
  }

  #watch(object: string, { cookie, op, timeout }: (typeof watchUnion)['zero'], client: Client): StepOutput {
    const known = this.#find(object, client.globalId, cookie)
    if (op === OsdWatchOp.Unwatch) {
      if (known !== undefined) this.#forget(object, known)
      return {}
    }
    if (known === undefined && op !== OsdWatchOp.Watch) throw new CommandError(-ENOTCONN, 'there is no such watch')
    if (op === OsdWatchOp.Ping && known!.connection !== client.connection) {
      throw new CommandError(-Errno.ETIMEDOUT, 'the watch has another connection')
    }
    const watch = known ?? {
      ...{ client: client.globalId, cookie, addr: client.addr, connection: undefined, keepAlive: () => undefined },
      timeout: (timeout || WATCH_TIMEOUT) * 1000
    }
    this.#byObject.set(object, (this.#byObject.get(object) ?? new Set()).add(watch))
    const isNew = watch.connection !== client.connection
    watch.connection = client.connection
    watch.keepAlive()
    watch.keepAlive = setTimer(this.#clock, watch.timeout, () => this.#end(object, watch))
    if (isNew) for (const notify of this.#notifies.values()) if (notify.waitsFor.has(watch)) this.#tell(watch, notify)
    return {}
  }

  #forget(object: string, watch: Watch): void {
    watch.keepAlive()
    this.#byObject.get(object)?.delete(watch)
    for (const notify of this.#notifies.values()) {
      if (notify.waitsFor.delete(watch) && notify.waitsFor.size === 0) this.#complete(notify)
    }
  }

  #end(object: string, watch: Watch): void {
    const { connection, cookie } = watch
    this.#forget(object, watch)
    if (connection?.state === 'ready') send(connection, { opcode: Event.Disconnect, cookie })
  }

  #notify(object: string, cookie: bigint, { timeout, payload }: (typeof notifyInput)['zero'], by: Client): StepOutput {
    const id = ++this.#lastNotify
    const waitsFor = new Set(this.#byObject.get(object) ?? [])
    const notify: Notify = {
      ...{ id, object, by, cookie, waitsFor, payload: ownBytes(payload), replies: [] },
      stopWaiting: () => undefined
    }
    this.#notifies.set(id, notify)
    notify.stopWaiting = setTimer(this.#clock, timeout * 1000, () => this.#complete(notify))
    for (const watch of waitsFor) this.#tell(watch, notify)
    if (waitsFor.size === 0) this.#complete(notify)
    return { output: Buffer.from(new BigUint64Array([id]).buffer) }
  }

  #tell({ connection, cookie }: Watch, { id: notifyId, payload: bl, by }: Notify): void {
    if (connection?.state !== 'ready') return
    send(connection, { opcode: Event.Notify, cookie, notifyId, bl, notifierGid: by.globalId })
  }

  #acknowledge(object: string, ack: (typeof notifyAckInput)['zero'], { globalId }: Client): StepOutput {
    const notify = this.#notifies.get(ack.notifyId)
    const watch = this.#find(object, globalId, ack.cookie)
    if (watch === undefined) throw fail(Errno.ENOENT, 'there is no such watch')
    if (notify?.waitsFor.delete(watch) !== true) return {}
    notify.replies.push({ gid: globalId, cookie: ack.cookie, reply: ownBytes(ack.reply) })
    if (notify.waitsFor.size === 0) this.#complete(notify)
    return {}
  }

  #complete({ id: notifyId, by, cookie, replies, waitsFor, stopWaiting }: Notify): void {
    if (!this.#notifies.delete(notifyId)) return
    stopWaiting()
    const missed = Array.from(waitsFor, ({ client: gid, cookie }) => ({ gid, cookie }))
    const returnCode = missed.length > 0 ? -Errno.ETIMEDOUT : 0
    const event = { opcode: Event.NotifyComplete, cookie, notifyId, returnCode }
    if (by.connection.state === 'ready') send(by.connection, event, encode(notifyResult, { replies, missed }))
  }

  #listed(object: string): (typeof listWatchersOutput)['zero']['entries'] {
    return Array.from(this.#byObject.get(object) ?? [], ({ client: num, cookie, timeout, addr }) => {
      return { name: { type: EntityType.Client, num }, cookie, timeoutSeconds: timeout / 1000, addr }
    })
  }
}

const NO_EVENT: Omit<MWatchNotify, 'opcode' | 'cookie'> = {
  ...{ version: 1, ver: 0n, notifyId: 0n, bl: new Uint8Array(0) },
  ...{ returnCode: 0, notifierGid: 0n }
}

function send(
  connection: Connection,
  event: Partial<MWatchNotify> & Pick<MWatchNotify, 'opcode' | 'cookie'>,
  data?: Uint8Array
): void {
  const message = encodeMessage(watchNotify, { ...NO_EVENT, ...event })
  connection.send(data === undefined ? message : { ...message, data })
}
