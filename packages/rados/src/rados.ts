import { systemClock } from '@cephwire/messenger/clock'
import {
  checkOptions,
  ConfigError,
  connect as connectToMonitors,
  errnoNumber,
  monClientOptionKinds
} from '@cephwire/mon-client'
import { RadosError } from './errors.js'
import { Objecter } from './objecter.js'
import { Pool } from './pool.js'
import { readFromKinds } from './pool-options.js'
import { RadosClient } from './rados-client.js'
import type { OptionKinds } from '@cephwire/codec'
import type { MonClient, MonClientOptions, WaitOptions } from '@cephwire/mon-client'
import type { InflightLimits } from './inflight.js'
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

interface Shared {
  readonly objecter: Objecter
  users: number
}

/** One for each session: of two connections from the same address, an OSD ends the older one. */
const shared = new WeakMap<MonClient, Shared>()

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
  const known = shared.get(session) ?? {
    objecter: new Objecter(session, { maxInflightOps, maxInflightBytes }),
    users: 0
  }
  known.users++
  shared.set(session, known)
  const client = new RadosClient(session, known.objecter, timeout, read)
  return new Rados(client, async () => {
    await known.objecter.leave(client)
    if (--known.users === 0) {
      shared.delete(session)
      await known.objecter.close()
    }
    if (mon === undefined) await session.close()
  })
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
  readonly #end: () => Promise<void>
  #closed: Promise<void> | undefined

  /** @internal use connect() */
  constructor(client: RadosClient, end: () => Promise<void>) {
    this.mon = client.mon
    this.#client = client
    this.#end = end
  }

  /**
   * A pool by its name or id.
   *
   * @throws RadosError with ENOENT; MonTimeoutError; RadosTimeoutError; the signal's reason
   */
  async pool(pool: string | bigint | number, options: WaitOptions = {}): Promise<Pool> {
    const { timeout = this.#client.timeout, signal } = options
    const since = systemClock.now()
    const { newest } = await this.mon.getVersion('osdmap', { signal, timeout })
    const map = await this.#client.mapOf(Number(newest), String(pool), { since, signal, timeout })
    for (const [id, name] of map.poolNames) {
      if (pool === name || pool === id || pool === Number(id)) return new Pool(this.#client, id, name)
    }
    throw new RadosError(errnoNumber('ENOENT')!, { pool: String(pool), oid: '' }, 'There is no such pool')
  }

  /** Ends all operations, and the session unless it was given. Idempotent. */
  close(): Promise<void> {
    return (this.#closed ??= this.#end())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}
