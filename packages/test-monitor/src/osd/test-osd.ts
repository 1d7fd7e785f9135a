import { ServiceId } from '@cephwire/auth'
import { Errno, formatEntityAddr } from '@cephwire/codec'
import { osdMapPgToOsds, PoolFlag } from '@cephwire/maps'
import { command, commandReply, decodeFront, encodeMessage, osdMap, osdOp } from '@cephwire/messages'
import { OSD_OP_MODE_WR, OsdFlag, OsdOpCode } from '@cephwire/messages/osd-ops'
import { checkOptions } from '@cephwire/internal'
import { DaemonPort } from '../connection/daemon-port.js'
import { osdMapsMessage } from '../services/osd/map-message.js'
import { operate } from './operate.js'
import type { EntityAddr } from '@cephwire/codec'
import type { MOSDOp, OsdStep } from '@cephwire/messages'
import type { Connection, Message } from '@cephwire/messenger'
import type { DaemonContext } from '../connection/daemon-port.js'
import type { Done } from './operate.js'
import type { ClassMethod } from './classes/class-method.js'
import type { Client, Watches } from './watches.js'
import type { OptionKinds } from '@cephwire/internal'

/** Faults of an OSD. */
export interface OsdFaults {
  /** Closes every connection at once. */
  readonly refuseConnections?: boolean | undefined
  /** Milliseconds before each operation. */
  readonly delay?: number | undefined
  /** Neither executes ops nor replies to them. */
  readonly silent?: boolean | undefined
  /** Closes the connection instead of replying to every nth op. The op is executed. */
  readonly dropReplyEvery?: number | undefined
  /** Refuses every operation with this errno of Linux, such as `Errno.EIO`. */
  readonly errno?: number | undefined
}

const faultKinds = {
  refuseConnections: 'boolean',
  delay: 'number',
  silent: 'boolean',
  dropReplyEvery: 'size',
  errno: 'size'
} as const satisfies OptionKinds<OsdFaults>

/** What all OSDs of a cluster share. */
export interface OsdContext extends DaemonContext {
  readonly watches: Watches
  /** What became of the last writes, by client and tid: the log of the placement groups. */
  readonly answers: Map<string, Done>
  /** By class and method: `lock.lock` */
  readonly classes: ReadonlyMap<string, ClassMethod>
}

/** An OSD that keeps its objects in memory. */
export class TestOsd implements AsyncDisposable {
  readonly id: number
  readonly #context: OsdContext
  readonly #port: DaemonPort
  #faults: OsdFaults = {}
  #served = 0
  #stopWatching = (): void => undefined

  /** @internal use createTestCluster({ osds }) */
  constructor(id: number, context: OsdContext) {
    this.id = id
    this.#context = context
    this.#port = new DaemonPort(context, {
      service: ServiceId.Osd,
      id,
      refuses: () => this.faults.refuseConnections === true,
      take: (connection, message) => context.inFlight.run(() => this.#take(connection, message)),
      disconnected: connection => context.watches.disconnected(connection)
    })
  }

  /** The current faults. Assigning replaces all of them, also while the OSD runs. */
  get faults(): OsdFaults {
    return this.#faults
  }

  set faults(faults: OsdFaults) {
    checkOptions(faults, faultKinds, 'osd.faults')
    this.#faults = faults
  }

  get running(): boolean {
    return this.#port.isOpen
  }

  get addr(): EntityAddr {
    return this.#port.addr
  }

  get connections(): readonly Connection[] {
    return this.#port.connections
  }

  /** Listens, and is up in the osdmap. Does nothing when the OSD runs. */
  async start(): Promise<void> {
    if (this.running) return
    await this.#port.open()
    const { state } = this.#context
    state.osdmap.osdUp(this.id, [this.addr])
    this.#stopWatching = state.onChange('osdmap', () => {
      for (const connection of this.connections) this.#sendMaps(connection, state.osdmap.epoch - 1)
    })
  }

  /** Closes the port and all connections, and is down in the osdmap. Does nothing when the OSD does not run. */
  async stop(): Promise<void> {
    if (!this.running) return
    this.#stopWatching()
    await this.#port.close()
    this.#context.state.osdmap.osdDown(this.id)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop()
  }

  async #take(connection: Connection, message: Message): Promise<void> {
    const { delay, silent, dropReplyEvery } = this.faults
    const { tid } = message
    if (message.type === command.type) {
      const rs = 'a test OSD has no commands'
      connection.send({ ...encodeMessage(commandReply, { r: -Errno.EINVAL, rs }), tid })
    }
    if (message.type !== osdOp.type) return
    if (delay !== undefined) await this.#context.state.time.clock.sleep(delay)
    if (silent === true) return
    const op = decodeFront(osdOp, message)
    const { epoch } = this.#context.state.osdmap
    if (op.osdmapEpoch < epoch) this.#sendMaps(connection, op.osdmapEpoch)
    if (!this.#isMine(op)) return
    const answer = this.#operate(op, message, connection)
    if (dropReplyEvery !== undefined && ++this.#served % dropReplyEvery === 0) connection.destroy()
    else connection.send({ ...answer, tid })
  }

  /** An OSD says nothing to what is not for it, nor to writes into a full pool: the client waits for another map. */
  #isMine(op: MOSDOp): boolean {
    const { pgid } = op.pgid
    const { map } = this.#context.state.osdmap
    if (!map.pools.has(pgid.pool)) return false
    if (this.#lacksSpace(op) && (op.flags & OsdFlag.FullTry) === 0) return false
    const { acting, actingPrimary } = osdMapPgToOsds(map, pgid)
    const anyCopy = (op.flags & (OsdFlag.BalanceReads | OsdFlag.LocalizeReads)) !== 0 && !op.ops.some(isWrite)
    return actingPrimary === this.id || (anyCopy && acting.includes(this.id))
  }

  #lacksSpace({ pgid: { pgid }, ops, flags }: MOSDOp): boolean {
    const pool = this.#context.state.osdmap.map.pools.get(pgid.pool)
    if (pool === undefined || (pool.flags & PoolFlag.FULL) === 0n || (flags & OsdFlag.FullForce) !== 0) return false
    return ops.some(step => isWrite(step) && !NEED_NO_SPACE.has(step.op))
  }

  #operate(op: MOSDOp, { tid, data }: Message, connection: Connection): ReturnType<typeof operate> {
    const { state } = this.#context
    const { peer } = connection
    const addr: EntityAddr = { ...(peer.addrs[0] ?? connection.selfAddr), type: 'any' }
    const client: Client = { globalId: peer.name.num, addr, connection }
    const { blocklist } = state.osdmap
    const isBlocked = [addr, { ...addr, port: 0, nonce: 0 }].some(shut => blocklist.has(formatEntityAddr(shut)))
    const errno = isBlocked ? Errno.ESHUTDOWN : this.#lacksSpace(op) ? Errno.ENOSPC : this.faults.errno
    return operate(this.#context, { op, tid, data, client, errno })
  }

  #sendMaps(connection: Connection, known: number): void {
    const { state } = this.#context
    if (connection.state !== 'ready') return
    connection.send(encodeMessage(osdMap, osdMapsMessage(state, connection.peer.features, known)))
  }
}

const isWrite = ({ op }: OsdStep): boolean => (op & OSD_OP_MODE_WR) !== 0

const { Delete, Truncate, OmapClear, OmapRmKeys, RmXattr, Watch } = OsdOpCode
const NEED_NO_SPACE = new Set<number>([Delete, Truncate, OmapClear, OmapRmKeys, RmXattr, Watch])
