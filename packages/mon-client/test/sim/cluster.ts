import { MMonCommand, MMonGetMap } from '@cephwire/messages'
import { createTestCluster, CommandError } from '@cephwire/test-monitor'
import type { TestCluster, TestMonitor } from '@cephwire/test-monitor'
import type { Clock } from '@cephwire/messenger'
import type { MemoryNetwork, NetworkFault } from '@cephwire/messenger/testing'
import type { SimProcess } from './process.ts'
import type { Random } from './random.ts'
import type { Change, Fault, Setup } from './schedule.ts'

/** Options of a SimCluster. */
export interface SimClusterInit {
  readonly setup: Setup
  readonly clock: Clock
  readonly network: MemoryNetwork
  readonly random: Random
  /** Initial wall-clock time in milliseconds since the epoch. */
  readonly startTime: number
  readonly process: SimProcess
  /** Called with a command's token each time a monitor executes the command. */
  readonly executed: (token: string) => void
  /** Called at the end of a period in which no data from a monitor reached the client. */
  readonly cutOff: (monitor: string, since: number) => void
}

const EINVAL = -22
/** The network faults that block all data from a monitor. */
const SILENCING: readonly NetworkFault[] = ['partition', 'to-client', 'stall']
/** The faults that hold a request after it has left the client's host. */
const HOLDING: readonly string[] = ['stall', 'trouble', 'leave']

/** A test cluster with operations to inject faults and to undo them. */
export class SimCluster {
  readonly cluster: TestCluster
  /** The priority of each numbered line that was written to the cluster log. */
  readonly lines: number[] = []
  /** Every value that `debug_client` has had, in order, starting with unset. Consecutive values differ. */
  readonly configValues: (string | undefined)[] = [undefined]
  readonly #init: SimClusterInit
  /** The active faults: each one's undo function, with the controller that cancels its timer. */
  readonly #ongoing = new Map<() => Promise<void> | void, AbortController>()
  #disturbed = 0
  /** The faults that have been injected, with their scheduled times. */
  readonly #history: { readonly fault: Fault; readonly since: number; readonly until: number }[] = []

  private constructor(cluster: TestCluster, init: SimClusterInit) {
    this.cluster = cluster
    this.#init = init
    this.#register('sim read', 'r')
    this.#register('sim write', 'rw')
    this.#register('sim refuse', 'r')
    cluster.state.usage = { kb: 1000, kbUsed: 400, kbAvail: 600, numObjects: 7 }
    this.#countLogEntries()
  }

  /** Counts each log entry from a client as an execution of its `log()` call. */
  #countLogEntries(): void {
    const { state } = this.cluster
    let seen = 0
    state.onChange('log', () => {
      const { entries } = state.log
      for (const { entry } of entries.slice(seen)) if (entry.msg.startsWith('said-')) this.#init.executed(entry.msg)
      seen = entries.length
    })
  }

  static async start(init: SimClusterInit): Promise<SimCluster> {
    const { setup, clock, network, random } = init
    const cluster = await createTestCluster({
      monitors: setup.monitors,
      auth: setup.auth,
      limits: { handshakeTimeout: Math.max(10_000, 20 * setup.latency[1]) },
      clock,
      listen: network.listen,
      random: length => random.bytes(length),
      startTime: init.startTime
    })
    return new SimCluster(cluster, init)
  }

  /** Registers a command that replies with its token and some padding after a given delay. */
  #register(prefix: string, perm: string): void {
    const { clock, executed } = this.#init
    this.cluster.commands.register({
      signature: `${prefix} name=token,type=CephString name=work,type=CephInt name=output,type=CephInt`,
      perm,
      handler: async ({ args, input }) => {
        const token = args.string('token')
        executed(token)
        const work = args.number('work')
        if (work > 0) await clock.sleep(work)
        if (prefix === 'sim refuse') throw new CommandError(EINVAL, token)
        return { status: String(input.length), output: token + '.'.repeat(args.number('output')) }
      }
    })
  }

  /** Time since which no fault has been active; Infinity during a fault. */
  get faultFreeSince(): number {
    return this.#ongoing.size > 0 ? Infinity : this.#disturbed
  }

  /**
   * Returns whether the faults since a request was issued could make librados, too, leave a session whose bytes arrive later.
   * Packet loss alone cannot, because a reset discards the bytes, and neither can a stall within the keepalive timeout, a hang
   * or an overload. An overload together with an outage can: the request waits in the monitor's backlog, and the reset is lost.
   */
  excusesLateBytes(issuedAt: number): boolean {
    const { keepalive, latency } = this.#init.setup
    const all = this.#history.filter(({ until }) => until >= issuedAt - keepalive.timeout)
    const isOutage = (faults: typeof all): boolean =>
      faults.reduce((sum, { since, until }) => sum + until - since + 2 * latency[1], 0) >=
      keepalive.timeout - keepalive.interval
    const outages = all.filter(({ fault }) => fault.kind === 'network' && fault.fault !== 'refuse')
    const losesReset = outages.some(({ fault }) => fault.kind === 'network' && fault.fault !== 'to-client')
    if (all.some(({ fault }) => fault.kind === 'overload') && losesReset && isOutage(outages)) return true
    const recent = all.filter(({ fault }) => fault.kind !== 'hang' && fault.kind !== 'overload')
    const faults = recent.map(({ fault }) => (fault.kind === 'network' ? fault.fault : fault.kind))
    if (!faults.some(fault => HOLDING.includes(fault))) return false
    return recent.some(({ fault }) => fault.kind !== 'network') || isOutage(recent)
  }

  inject(fault: Fault): void {
    const { network, clock, process } = this.#init
    this.#disturbed = clock.now()
    this.#history.push({ fault, since: clock.now(), until: clock.now() + ('millis' in fault ? fault.millis : 0) })
    switch (fault.kind) {
      case 'kill':
        this.#with(fault.monitor, monitor => {
          if (!monitor.running) return
          void monitor.stop()
          this.#until(fault.millis, () => this.#startAgain(monitor))
        })
        break
      case 'network':
        this.#withSome(fault.monitor, match => {
          this.#until(fault.millis, network.fault(fault.fault, match))
        })
        if (fault.monitor !== undefined && SILENCING.includes(fault.fault)) {
          this.#cutOff(fault.monitor, fault.millis)
        }
        break
      case 'reset':
        this.#withSome(fault.monitor, match => void network.reset(match))
        break
      case 'frames':
        this.#with(fault.monitor, ({ connections }) => {
          for (const { faults, framesSent } of connections) faults.set({ [fault.fault]: framesSent + fault.after })
        })
        break
      case 'mute':
        this.#with(fault.monitor, ({ connections }) => {
          for (const { faults, framesSent } of connections) faults.set({ stallAfterFrame: framesSent })
          this.#until(fault.millis, () => connections.forEach(connection => connection.drop()))
        })
        break
      case 'hang':
        this.#with(fault.monitor, monitor => {
          monitor.faults.set({ silentTypes: [MMonCommand.type, MMonGetMap.type] })
          this.#until(fault.millis, () => {
            monitor.faults.set({ silentTypes: undefined })
            dropConnections(monitor)
          })
        })
        break
      case 'overload':
        this.#with(fault.monitor, ({ faults }) => {
          faults.set({ delay: fault.delay })
          this.#until(fault.millis, () => faults.set({ delay: undefined }))
        })
        break
      case 'trouble':
        this.#with(fault.monitor, monitor => {
          monitor.faults.set(fault.faults)
          const none = Object.fromEntries(Object.keys(fault.faults).map(name => [name, undefined]))
          this.#until(fault.millis, () => {
            monitor.faults.set(none)
            if (fault.faults.silentCommands !== undefined) dropConnections(monitor)
          })
        })
        break
      case 'leave':
        for (const name of fault.monitors) {
          this.#with(name, monitor => {
            monitor.leaveQuorum()
            this.#until(fault.millis, () => monitor.joinQuorum())
          })
        }
        break
      case 'addMonitor':
        if (!this.#has(fault.monitor)) void this.cluster.addMonitor(fault.monitor)
        break
      case 'removeMonitor':
        this.#with(fault.monitor, ({ name }) => void this.cluster.removeMonitor(name))
        break
      case 'expireTickets':
        this.cluster.expireTickets()
        break
      case 'stop':
        process.stop()
        this.#until(fault.millis, () => process.resume())
        break
    }
  }

  change(change: Exclude<Change, { kind: 'timeOfDay' }>): void {
    const { state } = this.cluster
    switch (change.kind) {
      case 'bump':
        for (let i = 0; i < change.times; i++) this.cluster.bump(change.map)
        break
      case 'kv':
        for (const [key, value] of change.entries) {
          if (value === undefined) state.configKey.delete(key)
          else state.configKey.set(key, value)
        }
        break
      case 'config':
        if (change.value !== this.configValues.at(-1)) this.configValues.push(change.value)
        state.config.set('global', 'debug_client', change.value)
        break
      case 'lines':
        this.cluster.log(...change.prios.map(prio => ({ prio, msg: `line ${this.lines.push(prio) - 1}` })))
        break
    }
  }

  /** Undoes all active faults. */
  async heal(): Promise<void> {
    for (const [undo, waiting] of [...this.#ongoing]) {
      waiting.abort(new Error('healed'))
      await undo()
    }
    this.#ongoing.clear()
    this.#disturbed = this.#init.clock.now()
    this.#init.network.heal()
    for (const monitor of this.cluster.monitors) {
      monitor.faults.clear()
      for (const connection of monitor.connections) connection.faults.clear()
    }
  }

  #cutOff(monitor: string, millis: number): void {
    const since = this.#init.clock.now()
    this.#until(millis, () => this.#init.cutOff(monitor, since))
  }

  #until(millis: number, undo: () => Promise<void> | void): void {
    const waiting = new AbortController()
    this.#ongoing.set(undo, waiting)
    this.#init.clock.sleep(millis, { signal: waiting.signal }).then(
      () => {
        this.#ongoing.delete(undo)
        this.#disturbed = this.#init.clock.now()
        void undo()
      },
      () => undefined
    )
  }

  async #startAgain(monitor: TestMonitor): Promise<void> {
    if (this.#has(monitor.name)) await monitor.start()
  }

  #has(name: string): boolean {
    return this.cluster.monitors.some(monitor => monitor.name === name)
  }

  #with(name: string, use: (monitor: TestMonitor) => void): void {
    if (this.#has(name)) use(this.cluster.monitor(name))
  }

  #withSome(name: string | undefined, use: (match: { to?: { host: string; port: number } }) => void): void {
    if (name === undefined) use({})
    else this.#with(name, ({ bindAddrs }) => bindAddrs.forEach(({ host, port }) => use({ to: { host, port } })))
  }
}

/** Ends a fault that has discarded requests. A real monitor loses a request only with its connection. */
function dropConnections({ connections }: TestMonitor): void {
  for (const connection of connections) connection.drop()
}
