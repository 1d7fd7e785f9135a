import { MonCommandError } from '@cephwire/mon-client'
import { fields, list, text, number } from './json.js'
import { logKey } from './known.js'
import { isRecent } from './model.js'
import type { Command, CommandPrefix } from '@cephwire/commands'
import type { MonClient } from '@cephwire/mon-client'
import type { OSDMap } from '@cephwire/maps'
import type { Known } from './known.js'
import type { IoView, PoolView, ProgressView, UsageView } from './model.js'

/** Milliseconds for an answer. */
const TIMEOUT = 10_000
/** The shortest time between two questions, in milliseconds. */
const LEAST_GAP = 2000
/** How many old lines of the log are asked for. */
const PAST = 100

/**
 * Asks the monitors for what they do not send themselves: PGs, pools and I/O. It is called when health arrives, and asks
 * only one question at a time.
 */
export class Questions {
  readonly #client: Pick<MonClient, 'command'>
  readonly #known: Known
  readonly #now: () => number
  readonly #rates = new PoolRates()
  #open = false
  #last = -Infinity
  osdmap: OSDMap | undefined

  constructor(client: Pick<MonClient, 'command'>, known: Known, now: () => number) {
    this.#client = client
    this.#known = known
    this.#now = now
  }

  /** Asks for PGs, pools and I/O. Returns whether the model has changed. */
  async usage(signal: AbortSignal): Promise<boolean> {
    if (this.#open || isRecent(this.#last, this.#now(), LEAST_GAP)) return false
    this.#open = true
    try {
      const [status, df] = await Promise.all([
        this.#ask({ prefix: 'status', format: 'json' }, signal),
        this.#ask({ prefix: 'df', detail: 'detail', format: 'json' }, signal)
      ])
      const at = this.#now()
      this.#last = at
      const usage = readUsage({
        at,
        status,
        df,
        pgsOf: pool => this.osdmap?.pools.get(BigInt(pool))?.pgNum,
        ioOf: (pool, counters) => this.#rates.add(pool, counters)
      })
      this.#rates.keep(new Set(usage.pools.map(({ id }) => id)))
      this.#known.usage = usage
      this.#known.usageError = undefined
      return true
    } catch (error) {
      if (!(error instanceof MonCommandError)) return false
      this.#known.usageError = `${error.code}: ${error.status}`
      return true
    } finally {
      this.#open = false
    }
  }

  /** Asks for the release of the monitor. */
  async version(signal: AbortSignal): Promise<void> {
    try {
      this.#known.version((await this.#client.command('version', { signal, timeout: TIMEOUT })).text())
    } catch {
      // The model then shows the oldest release, which the monmap has.
    }
  }

  /** Asks for the last lines of the log. */
  async past(signal: AbortSignal): Promise<void> {
    const cmd = { prefix: 'log last', num: PAST, level: 'info', channel: 'cluster', format: 'json' } as const
    const lines: unknown = await this.#ask(cmd, signal).catch(() => undefined)
    for (const line of list(lines)) {
      const { name, stamp, seq, priority, message } = fields(line)
      const millis = Date.parse(text(stamp).replace(/\+(\d\d)(\d\d)$/, '+$1:$2'))
      if (typeof name !== 'string' || typeof message !== 'string' || Number.isNaN(millis)) continue
      this.#known.log(logKey(name, seq, millis), { at: millis, who: name, priority: text(priority), message })
    }
  }

  async #ask<P extends CommandPrefix>(cmd: Command<P>, signal: AbortSignal): Promise<unknown> {
    return (await this.#client.command(cmd, { signal, timeout: TIMEOUT })).json()
  }
}

/*
  JSON of `ceph status` and `ceph df detail`  src/mon/PGMap.cc print_summary(), dump_cluster_stats(),
                                              dump_pool_stats_full()
*/

/** Counters of a pool, which only grow. */
type PoolCounters = IoView & { readonly at: number }

interface UsageInit {
  /** The time of the question, in milliseconds since 1970. */
  readonly at: number
  /** The answers. Fields that are missing or have another type count as 0. */
  readonly status: unknown
  readonly df: unknown
  /** By number of the pool. */
  readonly pgsOf: (pool: number) => number | undefined
  readonly ioOf: (pool: number, counters: PoolCounters) => IoView | undefined
}

export function readUsage({ at, status, df, pgsOf, ioOf }: UsageInit): UsageView {
  const { pgmap: pgmapField, progress_events: progress } = fields(status)
  const pgmap = fields(pgmapField)
  const n = (name: string): number => number(pgmap[name])
  return {
    at,
    pgs: n('num_pgs'),
    states: statesOf(pgmap['pgs_by_state']),
    objects: n('num_objects'),
    data: n('data_bytes'),
    used: n('bytes_used'),
    avail: n('bytes_avail'),
    total: n('bytes_total'),
    client: {
      readBytes: n('read_bytes_sec'),
      writeBytes: n('write_bytes_sec'),
      reads: n('read_op_per_sec'),
      writes: n('write_op_per_sec')
    },
    recovery: {
      degraded: n('degraded_objects'),
      degradedTotal: n('degraded_total'),
      misplaced: n('misplaced_objects'),
      misplacedTotal: n('misplaced_total'),
      unfound: n('unfound_objects'),
      bytes: n('recovering_bytes_per_sec'),
      objects: n('recovering_objects_per_sec')
    },
    pools: list(fields(df)['pools']).map(pool => poolOf(pool, at, pgsOf, ioOf)),
    progress: Object.values(fields(progress)).map(progressOf)
  }
}

function statesOf(value: unknown): [state: string, count: number][] {
  const states = list(value).map(each => {
    const { state_name: name, count } = fields(each)
    return [text(name), number(count)] as [string, number]
  })
  return states.sort(([, a], [, b]) => b - a)
}

function poolOf(value: unknown, at: number, pgsOf: UsageInit['pgsOf'], ioOf: UsageInit['ioOf']): PoolView {
  const { name, id: idField, stats: statsField } = fields(value)
  const [id, stats] = [number(idField), fields(statsField)]
  const n = (field: string): number => number(stats[field])
  const ioTotals = { readBytes: n('rd_bytes'), writeBytes: n('wr_bytes'), reads: n('rd'), writes: n('wr') }
  return {
    name: text(name),
    id,
    pgs: pgsOf(id),
    stored: n('stored'),
    objects: n('objects'),
    used: n('bytes_used'),
    usedRatio: n('percent_used'),
    avail: n('max_avail'),
    io: ioOf(id, { ...ioTotals, at }),
    ioTotals
  }
}

function progressOf(value: unknown): ProgressView {
  const { message, progress } = fields(value)
  return { message: text(message).trim(), ratio: Math.min(1, Math.max(0, number(progress))) }
}

/** Rates are means over this time, since the manager updates the counters only now and then. Milliseconds. */
const WINDOW = 20_000

/** Computes the rates of pools from their counters. */
export class PoolRates {
  readonly #samples = new Map<number, PoolCounters[]>()

  /** @returns undefined for the first counters of a pool, and after they were reset */
  add(pool: number, counters: PoolCounters): IoView | undefined {
    const before = this.#samples.get(pool) ?? []
    const last = before.at(-1)
    const reset = last !== undefined && (counters.reads < last.reads || counters.writes < last.writes)
    const samples = [...(reset ? [] : before.filter(({ at }) => Math.abs(counters.at - at) <= WINDOW)), counters]
    this.#samples.set(pool, samples)
    const first = samples[0]!
    const seconds = (counters.at - first.at) / 1000
    if (seconds <= 0) return undefined
    const rate = (name: Exclude<keyof PoolCounters, 'at'>): number => (counters[name] - first[name]) / seconds
    return {
      readBytes: rate('readBytes'),
      writeBytes: rate('writeBytes'),
      reads: rate('reads'),
      writes: rate('writes')
    }
  }

  /** Forgets all other pools. */
  keep(pools: ReadonlySet<number>): void {
    for (const pool of this.#samples.keys()) if (!pools.has(pool)) this.#samples.delete(pool)
  }
}
