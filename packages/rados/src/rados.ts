import { systemClock } from '@cephwire/internal'
import { checkOptions, ConfigError, connect as connectToMonitors, monClientOptionKinds } from '@cephwire/mon-client'
import { PoolNotFoundError } from './errors.js'
import { Lifecycle } from './lifecycle.js'
import { Objecter } from './objecter.js'
import { Pool } from './pool.js'
import { readFromKinds } from './pool-options.js'
import { RadosClient, readPolicy } from './rados-client.js'
import type { OptionKinds } from '@cephwire/internal'
import type { MonClient, MonClientOptions, WaitOptions } from '@cephwire/mon-client'
import type { InflightLimits } from './inflight.js'
import type { CloseOptions } from './lifecycle.js'
import type { ReadFrom } from './near.js'

/** How to connect: as for the monitors, with some options of one's own. */
export interface RadosOptions extends MonClientOptions, Partial<InflightLimits> {
  /** A session that is there already. It stays open when this client is closed. Default: one of its own. */
  readonly mon?: MonClient
  /** Milliseconds for one operation; 0 for no limit. Default: 30 000. */
  readonly timeout?: number
  /** Who answers reads. Default: rados_replica_read_policy of ceph.conf, else `primary`. */
  readonly read?: ReadFrom
  /**
   * Where this client is, by types of the CRUSH map, for `read: 'nearest'`: `datacenter=east rack=r1`. Default: crush_location
   * of ceph.conf, else the host's name.
   */
  readonly crushLocation?: string
}

export const optionKinds = {
  ...monClientOptionKinds,
  mon: 'object',
  timeout: 'number',
  read: readFromKinds,
  crushLocation: 'string',
  maxInflightOps: 'number',
  maxInflightBytes: 'number'
} as const satisfies OptionKinds<RadosOptions>

const TIMEOUT = 30_000
const MAX_INFLIGHT_OPS = 1024
const MAX_INFLIGHT_BYTES = 100 * 1024 * 1024

const waitKinds = { signal: 'signal', timeout: 'number' } as const satisfies OptionKinds<CloseOptions>

/** One for each session: of two connections from the same address, an OSD ends the older one. */
const objecters = new WeakMap<MonClient, Objecter>()

/**
 * Connects to a cluster, to read and write objects.
 *
 * @throws as connect() of mon-client
 */
export async function connect(options: RadosOptions = {}): Promise<Rados> {
  checkOptions(options, optionKinds, true)
  const {
    mon,
    timeout = TIMEOUT,
    maxInflightOps = MAX_INFLIGHT_OPS,
    maxInflightBytes = MAX_INFLIGHT_BYTES,
    read,
    ...forMonitors
  } = options
  const [ignored] = Object.entries<unknown>(forMonitors).find(([, value]) => value !== undefined) ?? []
  if (mon !== undefined && ignored !== undefined) {
    throw new ConfigError(`Option ${ignored}: it has no effect on a session that is there, mon`, { option: ignored })
  }
  const session = mon ?? (await connectToMonitors(withLocation(forMonitors)))
  const known = objecters.get(session)
  const objecter = known?.isClosed === false ? known : new Objecter(session, { maxInflightOps, maxInflightBytes })
  objecters.set(session, objecter)
  const lifecycle = new Lifecycle(objecter, mon === undefined ? session : undefined)
  return new Rados(new RadosClient({ mon: session, objecter, lifecycle, timeout, copyFor: readPolicy(session, read) }))
}

/** The session knows the place, since ceph.conf may have it. @throws ConfigError */
function withLocation({ crushLocation, ...options }: MonClientOptions & { crushLocation?: string }): MonClientOptions {
  if (crushLocation === undefined) return options
  if (crushLocation.split(/[;, \t]+/).some(item => item !== '' && !/^[^=]+=./.test(item))) {
    const option = 'crushLocation'
    throw new ConfigError(`Option ${option}: expected types with names, such as datacenter=east host=a`, { option })
  }
  return { ...options, config: { ...options.config, crush_location: crushLocation } }
}

/** A client of the cluster's objects. */
export class Rados implements AsyncDisposable {
  /** The session with the monitors. */
  readonly mon: MonClient
  readonly #client: RadosClient

  /** @internal use connect() */
  constructor(client: RadosClient) {
    this.mon = client.mon
    this.#client = client
  }

  /**
   * Opens a pool. A string is always a name, even if it consists of digits; a number or a bigint is an id.
   *
   * @throws PoolNotFoundError; MonTimeoutError; RadosTimeoutError; RadosClosedError; the signal's reason
   */
  async pool(pool: string | bigint | number, options: WaitOptions = {}): Promise<Pool> {
    checkOptions(options, waitKinds)
    const { timeout = this.#client.timeout } = options
    const since = systemClock.now()
    const place = { pool: String(pool), oid: '' }
    const map = await this.#client.askMonitors(place, { signal: options.signal }, async signal => {
      const { newest } = await this.mon.getVersion('osdmap', { signal, timeout })
      return this.#client.mapOf(Number(newest), place.pool, { since, signal, timeout })
    })
    for (const [id, name] of map.poolNames) {
      if (pool === name || pool === id || pool === Number(id)) return new Pool(this.#client, id, name)
    }
    throw new PoolNotFoundError(place)
  }

  /**
   * Runs several calls as one call in flight: `close()` waits for `work`, and meanwhile accepts calls through the client that
   * `work` is given and through its pools. `work` must not wait for `close()`.
   *
   * @throws RadosClosedError if the client is closing; the error of `work`, which has `mayHaveExecuted: true` if it is a
   * RadosError and any write of `work` may have been executed or is still in flight. Locks do not count as writes
   */
  keepOpen<T>(work: (rados: Rados) => Promise<T>): Promise<T> {
    return this.#client.keepOpen({ pool: '', oid: '' }, client => work(new Rados(client)))
  }

  /**
   * Returns the same view of a pool, with its calls made through this client. Use it in `keepOpen()` for a pool that was opened
   * before.
   *
   * @throws TypeError for a pool of another client
   */
  bind(pool: Pool): Pool {
    return Pool.withClient(pool, this.#client)
  }

  /**
   * Refuses new calls, waits for those in flight, releases locks, ends watches, and closes the MonClient unless it was given to
   * `connect()`. Each call in flight keeps its own timeout. Idempotent. Implements `rados_shutdown()`.
   *
   * @throws the signal's reason; RadosError if a lock could not be released. The client has ended in both cases
   */
  async close(options: CloseOptions = {}): Promise<void> {
    checkOptions(options, waitKinds, true)
    return this.#client.lifecycle.close(options)
  }

  /**
   * Ends the client at once, also during `close()`. Calls in flight reject with RadosClosedError, whose `mayHaveExecuted` is
   * true for a write that was sent. Locks are not released. Idempotent.
   */
  destroy(): Promise<void> {
    return this.#client.lifecycle.destroy()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
