import { formatBytes, formatCount, formatTimespan } from '@cephwire/internal'
import { escapeLine } from '../escape.js'
import { span, pad } from '../terminal/span.js'
import { flow, table } from '../terminal/table.js'
import { shortened, escapedSpan } from './layout.js'
import { STALE_AFTER_MS } from '@cephwire/observe'
import type { Line, Style } from '../terminal/span.js'
import type { Column } from '../terminal/table.js'
import type { Section } from './layout.js'
import type { RecoveryView, ClusterModel, IoView, PoolView } from '@cephwire/observe'

const PG_RANK = 3
/** Maximum number of lines that `cephwire top` uses for PG states. */
const MAX_LINES = 6

/**
 * Builds the PG section of the `cephwire top` screen. It shows PG counts by state, and the degraded, misplaced and
 * unfound objects.
 */
export function pgSection(model: ClusterModel, columns: number): Section {
  const { usage, usageError } = model
  if (usage === undefined) {
    const why = usageError === undefined ? span('waiting for data', 'dim') : escapedSpan(usageError, 'warning')
    return shortened(PG_RANK, 1, [[why]])
  }
  const states = usage.states.map(([state, count]): Line => [escapedSpan(`${count} ${state}`, stateStyle(state))])
  const [first, ...more] = flow(states, columns, MAX_LINES)
  const old = staleNote(model)
  const notes: Line[] = old === undefined ? [] : [[span(old, 'warning')]]
  const wrong = recoveryPieces(usage.recovery)
  return shortened(PG_RANK, 1 + notes.length, [
    first ?? [span(`${usage.pgs} pgs`)],
    ...notes,
    ...(wrong.length === 0 ? [] : flow(wrong, columns, 2)),
    ...more
  ])
}

/** Returns a note that explains why the PG statistics are stale, or undefined if they are current. */
function staleNote({ usage, mgr, now }: ClusterModel): string | undefined {
  const age = now - (usage?.at ?? now)
  if (age > STALE_AFTER_MS) return `stale: last updated ${formatTimespan(age / 1000)} ago`
  const hasNoManager = mgr !== undefined && (mgr.active === '' || !mgr.available)
  return hasNoManager ? 'stale: no active mgr to update the statistics' : undefined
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

/**
 * Builds two parts of the `cephwire top` screen: the `data` lines (objects and capacity) and the `io` lines (client and
 * recovery rates).
 */
export function dataLines(model: ClusterModel): { readonly data: Line[]; readonly io: Line[] } {
  const { usage } = model
  if (usage === undefined) return { data: [], io: [] }
  const { objects, data, used, avail, total, client, recovery } = usage
  const style = staleNote(model) === undefined ? 'plain' : 'dim'
  const held = `${formatCount(objects)} objects, ${formatBytes(data)}`
  const share = total > 0 ? ` (${((used / total) * 100).toFixed(1)}%)` : ''
  const space = `${formatBytes(used)} used${share}, ${formatBytes(avail)} / ${formatBytes(total)} avail`
  const recovering = `recovery: ${formatBytes(recovery.bytes)}/s, ${formatCount(recovery.objects)} objects/s`
  const recovers = recovery.bytes > 0 || recovery.objects > 0
  return {
    data: [[span(`${held}; ${space}`, style)]],
    io: [[span(`client: ${clientRates(client)}`, style)], ...(recovers ? [[span(recovering, 'warning')]] : [])]
  }
}

/** Formats client throughput and IOPS in the wording of `ceph status`. */
export function clientRates({ readBytes, writeBytes, reads, writes }: IoView): string {
  const bytes = `${formatBytes(readBytes)}/s rd, ${formatBytes(writeBytes)}/s wr`
  return `${bytes}, ${formatCount(reads)} op/s rd, ${formatCount(writes)} op/s wr`
}

/** Renders progress bars for up to three mgr progress events, such as a rebalance. */
export function progressLines({ usage }: ClusterModel, columns: number): Line[] {
  const running = (usage?.progress ?? []).filter(({ ratio }) => ratio < 1).slice(0, 3)
  return running.map(({ message, ratio }) => {
    const space = Math.max(10, columns - 20)
    const bar = `[${pad('='.repeat(Math.round(ratio * 10)), 10)}]`
    return [
      span(pad(escapeLine(message), Math.min(space, 60))),
      span(` ${bar} ${String(Math.floor(ratio * 100)).padStart(3)}%`)
    ]
  })
}

const POOL_RANK = 5

const rate =
  (text: (io: IoView) => string) =>
  ({ io }: PoolView): string =>
    io === undefined ? '-' : text(io)

/**
 * Minimum width of a `cephwire top` table column that shows a size, enough for `1023 MiB`. It keeps the table from
 * shifting as values change.
 */
const BYTES_COLUMNS = 8
/** Minimum width of a `cephwire top` table column that shows a count, enough for `999k`. */
const COUNT_COLUMNS = 5

export const poolColumns: readonly Column<PoolView>[] = [
  { title: 'POOL', text: ({ name }) => escapeLine(name), style: () => 'bold', minWidth: 12 },
  { title: 'ID', text: ({ id }) => String(id), align: 'right', rank: 2 },
  { title: 'PGS', text: ({ pgs }) => (pgs === undefined ? '-' : String(pgs)), align: 'right', rank: 3 },
  { title: 'STORED', text: ({ stored }) => formatBytes(stored), align: 'right', rank: 1, reservedWidth: BYTES_COLUMNS },
  { title: 'OBJECTS', text: ({ objects }) => formatCount(objects), align: 'right', rank: 4 },
  { title: 'USED', text: ({ used }) => formatBytes(used), align: 'right', reservedWidth: BYTES_COLUMNS },
  {
    title: '%USED',
    text: ({ usedRatio }) => (usedRatio * 100).toFixed(2),
    align: 'right',
    style: ({ usedRatio }) => (usedRatio >= 0.85 ? 'bad' : usedRatio >= 0.7 ? 'warning' : 'plain')
  },
  { title: 'MAX AVAIL', text: ({ avail }) => formatBytes(avail), align: 'right', rank: 5 },
  {
    title: 'READ/S',
    text: rate(({ readBytes }) => formatBytes(readBytes)),
    align: 'right',
    reservedWidth: BYTES_COLUMNS
  },
  {
    title: 'WRITE/S',
    text: rate(({ writeBytes }) => formatBytes(writeBytes)),
    align: 'right',
    reservedWidth: BYTES_COLUMNS
  },
  {
    title: 'OP/S',
    text: rate(({ reads, writes }) => formatCount(reads + writes)),
    align: 'right',
    reservedWidth: COUNT_COLUMNS
  }
]

/** Builds the pool table of `cephwire top`, busiest pool first. */
export function poolSection({ usage }: ClusterModel, columns: number): Section {
  if (usage === undefined || usage.pools.length === 0)
    return { rank: POOL_RANK, minRows: 0, maxRows: 0, lines: () => [] }
  const ordered = [...usage.pools].sort(byActivity)
  return {
    rank: POOL_RANK,
    minRows: Math.min(3, ordered.length + 1),
    maxRows: ordered.length + 1,
    lines: rows => {
      const hidden = ordered.length + 1 - rows
      if (hidden <= 0) return table(ordered, poolColumns, columns)
      const shown = table(ordered.slice(0, Math.max(0, rows - 2)), poolColumns, columns)
      return [...shown, [span(`… ${hidden + 1} more pools`, 'dim')]]
    }
  }
}

/** Orders pools by IOPS, then by used bytes, both descending. */
export function byActivity(a: PoolView, b: PoolView): number {
  return opsOf(b) - opsOf(a) || b.used - a.used || a.id - b.id
}

function opsOf({ io }: PoolView): number {
  return io === undefined ? 0 : Math.round(io.reads + io.writes)
}
