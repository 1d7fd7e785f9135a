import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { CephError } from '@cephwire/codec'
import { createMemoryNetwork, createVirtualClock } from '@cephwire/messenger/testing'
import { connect } from '../../src/index.ts'
import { RequestIssuer } from './request-issuer.ts'
import { SimCluster } from './cluster.ts'
import { describeError, Ledger } from './ledger.ts'
import { SimProcess } from './process.ts'
import { Watchers } from './watchers.ts'
import type { MemoryNetwork, VirtualClock } from '@cephwire/messenger/testing'
import type { RequestEndDiagnostics, RequestSentDiagnostics } from '../../src/diagnostics.ts'
import type { MonClient } from '../../src/index.ts'
import type { Random } from './random.ts'
import type { LateBytes, Schedule, SimEvent } from './schedule.ts'

/** Options of a World. */
export interface WorldInit {
  readonly schedule: Schedule
  readonly random: Random
  /** Called for each violated invariant. */
  readonly fail: (violation: string) => void
  /** Called for each event, if tracing is enabled. */
  readonly trace: ((text: string) => void) | undefined
}

/** Maximum time for `close()`: the messenger's limit for flushing pending writes, plus a margin. */
const CLOSE_LIMIT_MS = 500
/** Time that close() is given to wait for the calls in flight. */
const DRAIN_MS = 2000
/** Timer lag above which the client counts its process as having been paused. */
const MAX_TIMER_LAG_MS = 50
/** Margin by which a dead session may be detected later than the keepalive options specify. */
const SESSION_SLACK_MS = 1000
/** Time within which all requests must settle: the longest request timeout plus a margin. */
const PENDING_LIMIT_MS = 60_000
/** Time within which every watcher must receive an update once all faults are healed. */
const UPDATE_LIMIT_MS = 10_000
/** Time in which a log watcher begins, if its own session has to be opened again. */
const LOG_START_LIMIT_MS = 6000

const PLAIN = { work: 0, resend: true, input: 0, output: 0 } as const

/** Wall-clock time at which the cluster starts. */
const START_TIME = 1_700_000_000_000

/** One simulation run: a cluster, a client, and the scheduled calls and faults. */
export class World {
  readonly clock: VirtualClock = createVirtualClock()
  readonly ledger: Ledger
  /** The simulated process in which the clients and their callers run. */
  readonly #process = new SimProcess(this.clock)
  readonly #init: WorldInit
  readonly #network: MemoryNetwork
  readonly #watchers: Watchers
  readonly #closings: Promise<void>[] = []
  /** Start time of each client's session; Infinity while it has none. */
  readonly #sessions = new Map<MonClient, number>()
  /** The tids of the current client's settled requests. */
  readonly #settled = new Set<bigint>()
  /** Number of clients that are closing. Their tids collide with those of the next client. */
  #closing = 0
  #sim!: SimCluster
  #issuer!: RequestIssuer
  #client: MonClient | undefined
  #connecting = new AbortController()
  #connected!: Promise<void>
  #ahead = 0
  /** Milliseconds from the end of all faults to the first successful reply. */
  recovery = 0

  constructor(init: WorldInit) {
    this.#init = init
    const { schedule, random, trace } = init
    const { latency, cutting } = schedule.setup
    this.ledger = new Ledger(this.#process, init.fail)
    this.#watchers = new Watchers({ clock: this.#process.clock, fail: init.fail, trace: this.#trace })
    this.#network = createMemoryNetwork({
      clock: this.clock,
      random: random.fork().number,
      latency,
      cutting,
      ...(trace === undefined
        ? {}
        : {
            observe: ({ kind, client, server, to = '', bytes = '' }) =>
              trace(`net ${client.port} ${server.port} ${kind} ${to} ${bytes}`.trimEnd())
          })
    })
  }

  /** The client's wall-clock time in milliseconds since the epoch. */
  get timeOfDay(): number {
    return START_TIME + this.clock.now() + this.#ahead
  }

  /** Runs the schedule to its end, closes the client and checks for leaks. */
  async play(): Promise<void> {
    subscribe('ceph:mon:request:sent', this.#onSent)
    subscribe('ceph:mon:request:end', this.#onEnd)
    try {
      await this.#play()
    } finally {
      unsubscribe('ceph:mon:request:sent', this.#onSent)
      unsubscribe('ceph:mon:request:end', this.#onEnd)
    }
  }

  async #play(): Promise<void> {
    const { schedule, random } = this.#init
    const { clock, ledger } = this
    this.#sim = await SimCluster.start({
      setup: schedule.setup,
      clock,
      network: this.#network,
      random: random.fork(),
      startTime: START_TIME,
      process: this.#process,
      executed: token => {
        this.#trace(() => `executed ${token}`)
        ledger.executed(token)
      },
      cutOff: (monitor, since) => this.#checkSession(monitor, since)
    })
    this.#issuer = new RequestIssuer({
      clock: this.#process.clock,
      ledger,
      setup: schedule.setup,
      sim: this.#sim,
      sessionSince: client => this.#sessions.get(client) ?? Infinity,
      trace: this.#trace
    })
    this.#connected = this.#connect()
    for (const event of schedule.events) {
      await clock.sleep(event.at - clock.now())
      this.#trace(() => JSON.stringify(event))
      this.#dispatch(event)
    }
    await clock.sleep(schedule.length - clock.now())
    this.#trace(() => 'heal')
    await this.#sim.heal()
    await this.#recover()
    await this.#end()
  }

  readonly #onSent = (message: unknown): void => {
    const { tid, operation: name, attempt } = message as RequestSentDiagnostics
    this.#trace(() => `sent ${tid} ${name}, ${attempt}`)
    if (this.#closing > 0) return
    if (this.#settled.has(tid)) this.#fail(`${name}: sent again when it was settled already`)
  }

  readonly #onEnd = (message: unknown): void => {
    const { tid, operation: name } = message as RequestEndDiagnostics
    if (this.#closing > 0) return
    if (this.#settled.has(tid)) this.#fail(`${name}: settled twice`)
    this.#settled.add(tid)
  }

  readonly #trace = (text: () => string): void => {
    this.#init.trace?.(text())
  }

  #fail(violation: string): void {
    this.#init.fail(violation)
  }

  #dispatch(event: SimEvent): void {
    switch (event.kind) {
      case 'close':
        this.#process.run(() => {
          if (this.#client === undefined) this.#connecting.abort(new Error('not wanted any more'))
          else {
            this.#close(this.#client)
            this.#connected = this.#connect()
          }
        })
        break
      case 'watch':
        this.#process.run(() => {
          if (this.#client === undefined) return
          const { back, millis } = event
          const start = back === undefined ? 0 : Math.max(1, this.#sim.cluster.state.osdmap.epoch - back)
          this.#watchers.watch(this.#client, this.#sim, event, start, this.#issuer.cancelledAfter(millis))
        })
        break
      case 'command':
      case 'getVersion':
      case 'ping':
      case 'tell':
      case 'statfs':
      case 'log':
      case 'waitForMap':
      case 'getOsdMaps':
      case 'keepalive':
        this.#process.run(() => {
          if (this.#client !== undefined) this.#issuer.issue(this.#client, event)
        })
        break
      case 'lateBytes':
        this.#process.run(() => {
          if (this.#client !== undefined) void this.#changeAcross(this.#client, event)
        })
        break
      case 'bump':
      case 'kv':
      case 'config':
      case 'lines':
        this.#sim.change(event)
        break
      case 'timeOfDay':
        this.#ahead = event.ahead
        break
      default:
        this.#sim.inject(event)
    }
  }

  /** Issues three changes in sequence. The path to the session's monitor holds the second. */
  async #changeAcross(
    client: MonClient,
    { fault, millis, hangMillis, ...options }: Omit<LateBytes, 'kind'>
  ): Promise<void> {
    const change = { prefix: 'sim write', ...PLAIN } as const
    const isOver = (): boolean => client !== this.#client || this.clock.now() >= this.#init.schedule.length
    await this.#issuer.command(client, change)
    const monitor = client.session?.monitor
    if (isOver() || monitor === undefined) return
    if (hangMillis !== undefined) {
      this.#sim.inject({ kind: 'hang', monitor, millis: hangMillis })
      void this.#issuer.command(client, { ...change, timeout: PENDING_LIMIT_MS })
      await this.#process.clock.sleep(hangMillis)
      // After an ack, only the unanswered probe speaks against the monitor.
      await client.keepalive().catch(() => undefined)
      if (isOver()) return
    }
    this.#sim.inject({ kind: 'network', fault, monitor, millis })
    await this.#issuer.command(client, { ...change, ...options })
    if (isOver()) return
    // A read lets the client notice the silence even if the change has timed out.
    this.#issuer.issue(client, { kind: 'statfs' })
    await this.#process.clock.sleep(options.timeout === undefined && options.cancelAfter === undefined ? 0 : 2500)
    if (!isOver()) await this.#issuer.command(client, change)
  }

  /** Connects a new client, retrying until it succeeds. */
  async #connect(): Promise<void> {
    const { clock } = this.#process
    const { auth, msMode, hunting, keepalive, connectTimeout, commandTimeout } = this.#init.schedule.setup
    const { adminKey } = this.#sim.cluster
    const random = this.#init.random.fork()
    while (this.#client === undefined) {
      const { monHost } = this.#sim.cluster
      const began = clock.now()
      this.#connecting = new AbortController()
      const { signal } = this.#connecting
      try {
        this.#adopt(
          await connect({
            monHost,
            ...(auth === 'cephx' ? { key: adminKey } : {}),
            config: { no_config_file: 'true', auth_client_required: auth },
            msMode,
            hunting,
            keepalive,
            connectTimeout,
            commandTimeout,
            signal,
            clock,
            random: random.number,
            dial: this.#process.dialBy(this.#network.dial)
          })
        )
      } catch (error) {
        this.#trace(() => `not connected: ${String(error)}`)
        if (error !== signal.reason && !CephError.isCephError(error)) this.#fail(`connect: ${describeError(error)}`)
        await clock.sleep(500)
      }
      const took = this.#ranSince(began)
      const limit = connectTimeout + CLOSE_LIMIT_MS + 500
      if (took > limit) this.#fail(`connect took ${took} ms, the limit is ${limit}`)
    }
  }

  #adopt(client: MonClient): void {
    this.#trace(() => `connected as ${client.globalId}`)
    // The new client counts tids from 1 again, and the previous client's requests have settled.
    this.#settled.clear()
    this.#client = client
    this.#watchers.followStatus(client, state =>
      this.#sessions.set(client, state === 'have_session' ? this.clock.now() : Infinity)
    )
    for (const watching of this.#init.schedule.setup.watches)
      this.#watchers.watchPermanently(client, this.#sim, watching)
  }

  /** Closes a client, and checks that it shuts down in time and leaves no request pending. */
  #close(client: MonClient): void {
    const { ledger } = this
    const { clock } = this.#process
    this.#client = undefined
    const began = clock.now()
    // Every second client first drains for a while.
    const drainMs = this.#closings.length % 2 === 0 ? DRAIN_MS : 0
    const closed = async (): Promise<void> => {
      this.#closing++
      // The client waits for a turn of the real event loop before it resets its connection. The simulated clock does not see that
      // wait, and without a timer just after it would jump to the next event.
      const nextEvent = new AbortController()
      clock.sleep(drainMs + 1, { signal: nextEvent.signal }).catch(() => undefined)
      let allowedMs = drainMs
      if (drainMs > 0) {
        this.#timeoutWithGrace(drainMs, nextEvent.signal).then(
          millis => (allowedMs = Math.max(drainMs, millis)),
          () => undefined
        )
      }
      await (drainMs > 0 ? client.close({ timeout: drainMs }) : client.destroy())
      nextEvent.abort()
      this.#closing--
      this.#trace(() => `closed ${client.globalId}`)
      const took = this.#ranSince(began)
      if (took > allowedMs + CLOSE_LIMIT_MS) this.#fail(`close() took ${took} ms`)
      if (client.state !== 'closed') this.#fail(`a closed client is ${client.state}`)
      const outcome = await this.#issuer.command(client, { prefix: 'sim read', ...PLAIN })
      if (outcome !== 'closed') this.#fail(`a closed client's command: ${outcome}`)
      // Pending callers are rejected in the same turn.
      await clock.sleep(0)
      for (const name of ledger.pending(client)) this.#fail(`close() leaves ${name}`)
    }
    this.#closings.push(closed())
    if (drainMs === 0 && client.state !== 'closed') this.#fail(`a client that is being destroyed is ${client.state}`)
  }

  /**
   * Waits for a timeout in two halves, as `setCallTimeout()` does, and returns its length in running time of the process. A pause
   * that outlasts the second half adds a grace: the timer's lag, and at most the timeout.
   */
  async #timeoutWithGrace(timeout: number, signal: AbortSignal): Promise<number> {
    const { clock } = this.#process
    const began = clock.now()
    await clock.sleep(timeout / 2, { signal })
    const due = clock.now() + timeout / 2
    await clock.sleep(timeout / 2, { signal })
    const lag = clock.now() - due
    return lag > MAX_TIMER_LAG_MS ? this.#ranSince(began) + Math.min(lag, timeout) : timeout
  }

  /**
   * Checks that the client did not keep a session with an unreachable monitor for longer than the keepalive timeout
   * allows.
   */
  #checkSession(monitor: string, since: number): void {
    const { keepalive, latency } = this.#init.schedule.setup
    const lasted = this.#ranSince(since)
    const limit = 2 * keepalive.interval + keepalive.timeout + SESSION_SLACK_MS + latency[1]
    const client = this.#client
    if (client?.session?.monitor !== monitor || lasted <= limit || this.#sessions.get(client)! >= since) return
    this.#fail(`a session with ${monitor} for ${lasted} ms without any activity`)
  }

  /** Returns the milliseconds for which the client's process has been running since the given time. */
  #ranSince(time: number): number {
    return this.clock.now() - time - this.#process.stoppedSince(time)
  }

  /** Maximum time that a client may need to recover after all faults are healed. */
  get #recoveryLimitMs(): number {
    const { keepalive, hunting } = this.#init.schedule.setup
    return 2 * keepalive.interval + keepalive.timeout + 20 * hunting.interval + 20_000
  }

  async #recover(): Promise<void> {
    const { clock } = this
    const healed = clock.now()
    await this.#connected
    const client = this.#client!
    const outcome = await this.#issuer.command(client, {
      prefix: 'sim write',
      ...PLAIN,
      timeout: this.#recoveryLimitMs
    })
    this.recovery = clock.now() - healed
    if (outcome !== 'ok') this.#fail(`after all faults were over, a command: ${outcome}`)
    if (this.recovery > this.#recoveryLimitMs) this.#fail(`recovered after ${this.recovery} ms`)
    await this.#checkWatchersCatchUp(client)
    const deadline = new AbortController()
    const enough = clock.sleep(PENDING_LIMIT_MS, { signal: deadline.signal }).catch(() => undefined)
    await Promise.race([this.ledger.idle(), enough])
    deadline.abort(new Error('no more'))
    for (const name of this.ledger.pending()) this.#fail(`${name} does not settle`)
    await this.#checkConnections()
  }

  /** Checks that a client at rest has no connections but those of its session and of its watchers. */
  async #checkConnections(): Promise<void> {
    // Let aborted attempts and separate connections finish closing. The wait is repeated if a watcher ends meanwhile: its
    // own connection has to close, or its last MMonSubscribe gets no reply, which on a slow link starts a hunt for another monitor.
    const closingMs = 1000 + 10 * this.#init.schedule.setup.latency[1]
    let running: number
    do {
      running = this.#watchers.running
      await this.clock.sleep(closingMs)
    } while (this.#watchers.running < running)
    const max = 1 + this.#watchers.dedicated
    let open = this.#network.connections
    // The probe of an idle monitor starts such a hunt too, at any time. Its connection closes when the reply has arrived.
    if (open.length > max) {
      await this.clock.sleep(closingMs)
      open = open.filter(connection => this.#network.connections.includes(connection))
    }
    const { length } = open
    if (length < 1 || length > max) this.#fail(`${length} connections of a client with a session, expected 1 to ${max}`)
  }

  /** Changes every watched map and store, and checks that each permanent watcher catches up. */
  async #checkWatchersCatchUp(client: MonClient): Promise<void> {
    const { clock } = this
    this.#sim.change({ kind: 'bump', map: 'monmap', times: 1 })
    this.#sim.change({ kind: 'bump', map: 'osdmap', times: 2 })
    this.#sim.change({ kind: 'kv', entries: [['sim/last', 'x']] })
    this.#sim.change({ kind: 'config', value: 'last' })
    this.#sim.change({ kind: 'lines', prios: [4] })
    const began = clock.now()
    const limit = UPDATE_LIMIT_MS + 10 * this.#init.schedule.setup.latency[1]
    const waitFor = async (millis: number): Promise<void> => {
      while (this.#watchers.missing(client).length > 0 && clock.now() - began < millis) await clock.sleep(100)
    }
    await waitFor(LOG_START_LIMIT_MS)
    // A log watcher starts at the log's position when a monitor replies to it, which may be after the line above.
    if (this.#watchers.missing(client).some(name => /^line \d+, it has seen undefined$/.test(name))) {
      this.#sim.change({ kind: 'lines', prios: [4] })
    }
    await waitFor(limit)
    for (const missing of this.#watchers.missing(client)) this.#fail(`a watcher has not seen ${missing}`)
  }

  /** Closes the client and the cluster, and checks that no watcher, connection or timer is left. */
  async #end(): Promise<void> {
    const { clock } = this
    this.#close(this.#client!)
    await Promise.all(this.#closings)
    // Let data in flight arrive, slow consumers finish, and the cancellation timers of settled requests fire.
    await clock.sleep(30_000)
    if (this.#watchers.running > 0) this.#fail(`${this.#watchers.running} watchers of a closed client do not end`)
    this.#left('connections after close()', this.#network.connections.length, 0)
    // Each monitor has one timer for its tick.
    this.#left('timers after close()', clock.sleepers, this.#sim.cluster.monitors.length)
    await this.#sim.cluster.destroy()
    this.#left('connections', this.#network.connections.length, 0)
    this.#left('sleepers', clock.sleepers, 0)
    this.ledger.close()
  }

  #left(name: string, count: number, expected: number): void {
    if (count !== expected) this.#fail(`${count} ${name}, expected ${expected}`)
  }
}
