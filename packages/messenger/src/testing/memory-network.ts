import { abortable } from '@cephwire/internal'
import { MemoryConnection } from './memory-connection.js'
import type { Clock } from '@cephwire/internal'
import type { Transport, TransportDial } from '../transport.js'
import type { MemoryLink } from './memory-connection.js'

/**
 * Faults between hosts:
 *
 * - `partition`: nothing arrives and dialling hangs; bytes that were sent arrive when it is over
 * - `to-server`, `to-client`: the same in one direction
 * - `stall`: the server's process is stopped, as by SIGSTOP: dialling succeeds, nothing is read or sent
 * - `refuse`: nobody listens
 */
export type NetworkFault = 'partition' | 'to-server' | 'to-client' | 'stall' | 'refuse'

/** Chooses connections: those for which all given fields hold. */
export interface LinkMatch {
  /** The host that dials. */
  readonly from?: string
  /** The dialled address; without a port, any port of the host. */
  readonly to?: { readonly host: string; readonly port?: number }
}

/** Options of a network in memory. Times are milliseconds. */
export interface MemoryNetworkInit {
  /** Nothing arrives unless this clock moves. */
  readonly clock: Clock
  /** Numbers from 0 to 1, without 1. */
  readonly random: () => number
  /** The least and the most time that bytes are under way. Each connection has its own pace within it. Default 0, 0. */
  readonly latency?: readonly [least: number, most: number]
  /** The probability that a write arrives in pieces. Default 0. */
  readonly cutting?: number
  /** Bytes under way or unread in one direction before a write waits. Default 64 KiB. */
  readonly window?: number
  /** Called with everything that happens. */
  readonly observe?: (event: NetworkEvent) => void
}

/** Something that happened to a connection. */
export interface NetworkEvent extends MemoryLink {
  readonly kind: 'dial' | 'refused' | 'open' | 'arrived' | 'reset' | 'closed'
  /** Of `arrived`: at which end, and how many bytes; 0 is the end of the stream. */
  readonly to?: 'client' | 'server'
  readonly bytes?: number
}

/** A port with a listener. */
export interface MemoryPort {
  readonly port: number
  /** Resets connections that were not accepted yet. Others continue. */
  close(): Promise<void>
}

/**
 * A network in memory. Bytes of one connection stay in order. Everything depends only on the clock and the random numbers.
 */
export interface MemoryNetwork {
  /** Dials from the host 10.255.0.1. */
  readonly dial: TransportDial
  /** Dials from another host. */
  dialFrom(host: string): TransportDial
  /**
   * Listens.
   *
   * @param at port 0 chooses a free one
   * @throws an Error when the port is in use
   */
  readonly listen: (
    at: { readonly host: string; readonly port: number },
    onTransport: (transport: Transport) => void
  ) => Promise<MemoryPort>
  /** Connections with an end that is not destroyed. */
  readonly connections: readonly MemoryLink[]
  /** Starts a fault. @returns ends it. The same fault may be started several times; each one is ended by itself */
  fault(fault: NetworkFault, match?: LinkMatch): () => void
  /** Ends all faults. */
  heal(): void
  /** Fails connections at both ends. Bytes under way are lost. @returns how many connections */
  reset(match?: LinkMatch): number
}

interface Listening {
  readonly onTransport: (transport: Transport) => void
  /** Connections that the system has accepted, but not the process. */
  readonly backlog: Set<MemoryConnection>
}

const CLIENT_HOST = '10.255.0.1'
const FIRST_PORT = 40_000
const LAST_PORT = 65_535
/** Most cuts of one write. */
const MAX_CUTS = 3

export function createMemoryNetwork(init: MemoryNetworkInit): MemoryNetwork {
  const { clock, random, latency: [least, most] = [0, 0], cutting = 0, window = 65_536, observe } = init
  const listening = new Map<string, Listening>()
  const connections = new Set<MemoryConnection>()
  const faults = new Faults(() => {
    for (const connection of [...connections]) connection.release()
    for (const [key, { backlog }] of listening) for (const connection of [...backlog]) handOver(key, connection)
  })
  let lastPort = FIRST_PORT

  /** Ports are used again when all have had their turn. */
  const freePort = (): number => {
    const isTaken = (): boolean =>
      [...listening.keys()].some(key => key.endsWith(`:${lastPort}`)) ||
      [...connections].some(({ client }) => client.port === lastPort)
    do lastPort = lastPort < LAST_PORT ? lastPort + 1 : FIRST_PORT
    while (isTaken())
    return lastPort
  }

  const cut = (bytes: Uint8Array): readonly Uint8Array[] => {
    if (cutting === 0 || random() >= cutting) return [bytes]
    const cuts = Array.from({ length: 1 + Math.floor(random() * MAX_CUTS) }, () => Math.floor(random() * bytes.length))
    const places = [0, ...cuts.sort((a, b) => a - b), bytes.length]
    return places.slice(1).flatMap((end, i) => (end > places[i]! ? [bytes.subarray(places[i], end)] : []))
  }

  const handOver = (key: string, connection: MemoryConnection): void => {
    const listener = listening.get(key)
    if (listener === undefined || faults.has('stall', connection)) return
    if (listener.backlog.delete(connection)) listener.onTransport(connection.serverEnd)
  }

  const connect = (link: MemoryLink, delay: () => number, { backlog }: Listening): MemoryConnection => {
    const connection: MemoryConnection = new MemoryConnection({
      ...link,
      clock,
      cut,
      delay,
      window,
      holdsToServer: () => faults.has('stall', link) || faults.has('partition', link) || faults.has('to-server', link),
      holdsToClient: () => faults.has('stall', link) || faults.has('partition', link) || faults.has('to-client', link),
      arrived: (to, bytes) => observe?.({ kind: 'arrived', ...link, to, bytes }),
      closed: () => {
        connections.delete(connection)
        observe?.({ kind: 'closed', ...link })
      }
    })
    connections.add(connection)
    backlog.add(connection)
    return connection
  }

  const dialFrom = (host: string): TransportDial => {
    return async (server, { signal }) => {
      signal.throwIfAborted()
      const link: MemoryLink = { client: { type: 'any', nonce: 0, host, port: freePort() }, server }
      const key = `${server.host}:${server.port}`
      const slowest = least + (most - least) * random()
      const delay = (): number => least + (slowest - least) * random()
      const refuse = (): never => {
        observe?.({ kind: 'refused', ...link })
        throw new Error(`connect ECONNREFUSED ${key}`)
      }
      observe?.({ kind: 'dial', ...link })
      await clock.sleep(delay(), { signal })
      await faults.none(['partition', 'to-server', 'to-client'], link, signal)
      const listener = listening.get(key)
      if (listener === undefined || faults.has('refuse', link)) return refuse()
      const connection = connect(link, delay, listener)
      handOver(key, connection)
      try {
        await clock.sleep(delay(), { signal })
        await faults.none(['partition', 'to-client'], link, signal)
      } catch (error) {
        connection.clientEnd.destroy()
        throw error
      }
      observe?.({ kind: 'open', ...link })
      return connection.clientEnd
    }
  }

  return {
    dial: dialFrom(CLIENT_HOST),
    dialFrom,
    listen({ host, port }, onTransport) {
      if (port === 0) port = freePort()
      const key = `${host}:${port}`
      if (listening.has(key)) return Promise.reject(new Error(`listen EADDRINUSE ${key}`))
      const listener = { onTransport, backlog: new Set<MemoryConnection>() }
      listening.set(key, listener)
      return Promise.resolve({
        port,
        close() {
          if (listening.get(key) === listener) listening.delete(key)
          for (const connection of listener.backlog) {
            connection.reset()
            connection.serverEnd.destroy()
          }
          listener.backlog.clear()
          return Promise.resolve()
        }
      })
    },
    get connections() {
      return [...connections]
    },
    fault: (fault, match) => faults.add(fault, match),
    heal: () => faults.clear(),
    reset(match = {}) {
      const chosen = [...connections].filter(connection => faults.matches(match, connection))
      for (const connection of chosen) {
        observe?.({ kind: 'reset', client: connection.client, server: connection.server })
        connection.reset()
      }
      return chosen.length
    }
  }
}

interface Rule {
  readonly fault: NetworkFault
  readonly match: LinkMatch
}

/** The present faults. */
class Faults {
  readonly #changed: () => void
  readonly #rules = new Set<Rule>()
  readonly #waiting = new Set<() => void>()

  /** @param changed called when a fault has ended */
  constructor(changed: () => void) {
    this.#changed = changed
  }

  /** @returns ends it; a second call does nothing */
  add(fault: NetworkFault, match: LinkMatch = {}): () => void {
    const rule = { fault, match }
    this.#rules.add(rule)
    return () => {
      if (this.#rules.delete(rule)) this.#wake()
    }
  }

  clear(): void {
    this.#rules.clear()
    this.#wake()
  }

  has(fault: NetworkFault, link: MemoryLink): boolean {
    for (const rule of this.#rules) if (rule.fault === fault && this.matches(rule.match, link)) return true
    return false
  }

  matches({ from, to }: LinkMatch, { client, server }: MemoryLink): boolean {
    if (from !== undefined && from !== client.host) return false
    return to === undefined || (to.host === server.host && (to.port ?? server.port) === server.port)
  }

  /** Waits until there is none of these faults. @throws the signal's reason */
  async none(faults: readonly NetworkFault[], link: MemoryLink, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    while (faults.some(fault => this.has(fault, link))) {
      await abortable(signal, resolve => {
        const wake = (): void => resolve(undefined)
        this.#waiting.add(wake)
        return () => this.#waiting.delete(wake)
      })
    }
  }

  #wake(): void {
    const waiting = [...this.#waiting]
    this.#waiting.clear()
    for (const wake of waiting) wake()
    this.#changed()
  }
}
