import { escapeLine } from '../terminal/escape.js'
import { span, pad } from '../terminal/span.js'
import { flow, table } from '../terminal/table.js'
import { formatBytes, formatCount, formatTimespan } from '../terminal/units.js'
import { shortened, outside } from './layout.js'
import { STALE_AFTER_MS } from '@cephwire/observe'
import type { Line, Style } from '../terminal/span.js'
import type { Column } from '../terminal/table.js'
import type { Section } from './layout.js'
import type { RecoveryView, ClusterModel, IoView, PoolView } from '@cephwire/observe'

const PG_RANK = 3
/** The most lines for the states of PGs. */
const MAX_LINES = 6

/** PGs by state, and objects that are degraded, misplaced or unfound. */
export function pgSection(model: ClusterModel, columns: number): Section {
  const { usage, usageError } = model
  if (usage === undefined) {
    const why = usageError === undefined ? span('not told yet', 'dim') : outside(usageError, 'warning')
    return shortened(PG_RANK, 1, [[why]])
  }
  const states = usage.states.map(([state, count]): Line => [outside(`${count} ${state}`, stateStyle(state))])
  const [first, ...more] = flow(states, columns, MAX_LINES)
  const old = oldWords(model)
  const told: Line[] = old === undefined ? [] : [[span(old, 'warning')]]
  const wrong = recoveryPieces(usage.recovery)
  return shortened(PG_RANK, 1 + told.length, [
    first ?? [span(`${usage.pgs} pgs`)],
    ...told,
    ...(wrong.length === 0 ? [] : flow(wrong, columns, 2)),
    ...more
  ])
}

/** Says that the numbers are old, and why. Undefined if they are not. */
function oldWords({ usage, mgr, now }: ClusterModel): string | undefined {
  const age = now - (usage?.at ?? now)
  if (age > STALE_AFTER_MS) return `as it was ${formatTimespan(age / 1000)} ago`
  const nobody = mgr !== undefined && (mgr.active === '' || !mgr.available)
  return nobody ? 'as the manager has told last: there is none to tell more' : undefined
}

function stateStyle(state: string): Style {
  if (
    /(^|\+)(down|incomplete|inconsistent|stale|unknown|peering|\w+_unfound|recovery_toofull|backfill_toofull)/.test(
      state
    )
  )
    return 'bad'
  return /^active\+clean(\+scrubbing)?(\+deep)?$/.test(state) ? 'good' : 'warning'
}

function recoveryPieces({ degraded, degradedTotal, misplaced, misplacedTotal, unfound }: RecoveryView): Line[] {
  const of = (count: number, total: number, what: string): string =>
    `${count}/${total} objects ${what}${total > 0 ? ` (${((count / total) * 100).toFixed(3)}%)` : ''}`
  return [
    ...(degraded > 0 ? [[span(of(degraded, degradedTotal, 'degraded'), 'warning')]] : []),
    ...(misplaced > 0 ? [[span(of(misplaced, misplacedTotal, 'misplaced'), 'warning')]] : []),
    ...(unfound > 0 ? [[span(`${unfound} objects unfound`, 'bad')]] : [])
  ]
}

/** Two groups of lines: how much data there is, and client I/O with recovery. */
export function dataLines(model: ClusterModel): { readonly data: Line[]; readonly io: Line[] } {
  const { usage } = model
  if (usage === undefined) return { data: [], io: [] }
  const { objects, data, used, avail, total, client, recovery } = usage
  const style = oldWords(model) === undefined ? 'plain' : 'dim'
  const held = `${formatCount(objects)} objects, ${formatBytes(data)}`
  const share = total > 0 ? ` (${((used / total) * 100).toFixed(1)}%)` : ''
  const room = `${formatBytes(used)} used${share}, ${formatBytes(avail)} / ${formatBytes(total)} avail`
  const recovering = `recovery: ${formatBytes(recovery.bytes)}/s, ${formatCount(recovery.objects)} objects/s`
  const recovers = recovery.bytes > 0 || recovery.objects > 0
  return {
    data: [[span(`${held}; ${room}`, style)]],
    io: [[span(`client: ${clientRates(client)}`, style)], ...(recovers ? [[span(recovering, 'warning')]] : [])]
  }
}

/** In the words of `ceph status`. */
export function clientRates({ readBytes, writeBytes, reads, writes }: IoView): string {
  const bytes = `${formatBytes(readBytes)}/s rd, ${formatBytes(writeBytes)}/s wr`
  return `${bytes}, ${formatCount(reads)} op/s rd, ${formatCount(writes)} op/s wr`
}

/** Tasks of the manager, such as a rebalance. */
export function progressLines({ usage }: ClusterModel, columns: number): Line[] {
  const running = (usage?.progress ?? []).filter(({ ratio }) => ratio < 1).slice(0, 3)
  return running.map(({ message, ratio }) => {
    const room = Math.max(10, columns - 20)
    const bar = `[${pad('='.repeat(Math.round(ratio * 10)), 10)}]`
    return [
      span(pad(escapeLine(message), Math.min(room, 60))),
      span(` ${bar} ${String(Math.floor(ratio * 100)).padStart(3)}%`)
    ]
  })
}

const POOL_RANK = 5

const rate =
  (text: (io: IoView) => string) =>
  ({ io }: PoolView): string =>
    io === undefined ? '-' : text(io)

/** Room for `1023 MiB` and `999k`, so that the table does not move when numbers change. */
const BYTES = 8
const COUNT = 5

export const poolColumns: readonly Column<PoolView>[] = [
  { title: 'POOL', text: ({ name }) => escapeLine(name), style: () => 'bold', least: 12 },
  { title: 'ID', text: ({ id }) => String(id), align: 'right', rank: 2 },
  { title: 'PGS', text: ({ pgs }) => (pgs === undefined ? '-' : String(pgs)), align: 'right', rank: 3 },
  { title: 'STORED', text: ({ stored }) => formatBytes(stored), align: 'right', rank: 1, floor: BYTES },
  { title: 'OBJECTS', text: ({ objects }) => formatCount(objects), align: 'right', rank: 4 },
  { title: 'USED', text: ({ used }) => formatBytes(used), align: 'right', floor: BYTES },
  {
    title: '%USED',
    text: ({ usedRatio }) => (usedRatio * 100).toFixed(2),
    align: 'right',
    style: ({ usedRatio }) => (usedRatio >= 0.85 ? 'bad' : usedRatio >= 0.7 ? 'warning' : 'plain')
  },
  { title: 'MAX AVAIL', text: ({ avail }) => formatBytes(avail), align: 'right', rank: 5 },
  { title: 'READ/S', text: rate(({ readBytes }) => formatBytes(readBytes)), align: 'right', floor: BYTES },
  { title: 'WRITE/S', text: rate(({ writeBytes }) => formatBytes(writeBytes)), align: 'right', floor: BYTES },
  { title: 'OP/S', text: rate(({ reads, writes }) => formatCount(reads + writes)), align: 'right', floor: COUNT }
]

/** The pools, the busiest first. */
export function poolSection({ usage }: ClusterModel, columns: number): Section {
  if (usage === undefined || usage.pools.length === 0) return { rank: POOL_RANK, least: 0, most: 0, lines: () => [] }
  const ordered = [...usage.pools].sort(byBusyness)
  return {
    rank: POOL_RANK,
    least: Math.min(3, ordered.length + 1),
    most: ordered.length + 1,
    lines: rows => {
      const hidden = ordered.length + 1 - rows
      if (hidden <= 0) return table(ordered, poolColumns, columns)
      const shown = table(ordered.slice(0, Math.max(0, rows - 2)), poolColumns, columns)
      return [...shown, [span(`… ${hidden + 1} more pools`, 'dim')]]
    }
  }
}

/** The busiest first, then the largest. */
export function byBusyness(a: PoolView, b: PoolView): number {
  return opsOf(b) - opsOf(a) || b.used - a.used || a.id - b.id
}

function opsOf({ io }: PoolView): number {
  return io === undefined ? 0 : Math.round(io.reads + io.writes)
}
