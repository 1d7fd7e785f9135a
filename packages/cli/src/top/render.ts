import { clipLine, paint, span, spread } from '../terminal/span.js'
import { formatTimespan } from '../terminal/units.js'
import { severityTag } from '../watch/health.js'
import { monitorSection, osdSection, mgrLine } from './daemon-lines.js'
import { poolSection, dataLines, pgSection, progressLines } from './data-lines.js'
import { allot, gutter, fixed, clock, keysLine, outside, severityStyle, shortened, share } from './layout.js'
import { staleReason } from '@cephwire/observe'
import type { Line, Style } from '../terminal/span.js'
import type { HealthCheck } from '@cephwire/observe/json'
import type { Section } from './layout.js'
import type { ClusterModel, LogView } from '@cephwire/observe'

interface RenderOptions {
  readonly columns: number
  readonly rows: number
  readonly colour: boolean
}

/** Rows from which there is room for blank lines and for a table of the monitors. */
const ROOMY = 40

/** Minimum height with a footer. A smaller terminal needs every row for the cluster. */
const MIN_ROWS_WITH_FOOTER = 8

const FOOTER = keysLine({ p: 'pools', o: 'OSDs', w: 'all warnings', '^L': 'redraw', q: 'quit' })

/** Returns the lines of the overview. The last row lists the keys. */
export function render(model: ClusterModel, { columns, rows, colour }: RenderOptions): readonly string[] {
  const hasFooter = rows >= MIN_ROWS_WITH_FOOTER
  const bodyRows = hasFooter ? rows - 1 : rows
  const lines = allot(sectionsOf(model, columns, rows >= ROOMY), bodyRows)
  if (hasFooter) while (lines.length < bodyRows) lines.push([])
  return [...lines, ...(hasFooter ? [FOOTER] : [])]
    .slice(-Math.max(0, rows))
    .map(line => paint(clipLine(line, columns), colour))
}

/** From the top down. */
function sectionsOf(model: ClusterModel, columns: number, roomy: boolean): readonly Section[] {
  const blank = fixed(9, roomy ? [[]] : [])
  const { data, io } = dataLines(model)
  return [
    fixed(0, [headerLine(model, columns)]),
    gutter('session', columns, () => fixed(1, [sessionLine(model)])),
    blank,
    gutter('health', columns, () => healthSection(model)),
    blank,
    gutter('mon', columns, columns => monitorSection(model, columns, roomy)),
    gutter('mgr', columns, () => fixed(4, mgrLine(model))),
    gutter('osd', columns, columns => osdSection(model, columns)),
    blank,
    gutter('pgs', columns, columns => pgSection(model, columns)),
    gutter('data', columns, () => fixed(5, data)),
    gutter('io', columns, () => fixed(3, io)),
    gutter('busy', columns, columns => fixed(6, progressLines(model, columns))),
    blank,
    poolSection(model, columns),
    blank,
    logSection(model)
  ]
}

export function headerLine(model: ClusterModel, columns: number): Line {
  const { health, fsid, release, now, utcOffset } = model
  const status = health === undefined ? span('HEALTH …', 'dim') : outside(health.status, severityStyle(health.status))
  const age = now - (health?.at ?? now)
  const isStale = health !== undefined && staleReason(model) !== undefined
  const old = isStale
    ? [span(' '), span(age > 0 ? ` STALE: ${formatTimespan(age / 1000)} ago ` : ' STALE ', 'alarm')]
    : []
  const left = [status, ...old, span('  '), outside(fsid)]
  const time = [span(clock(now, utcOffset))]
  const whole = spread([...left, span('  '), outside(release, 'dim')], time, columns)
  // The clock shows that the screen is up to date, so it matters more than the release.
  return whole.at(-1) === time[0] ? whole : spread(left, time, columns)
}

function sessionLine({ session, now }: ClusterModel): Line {
  const since = formatTimespan((now - session.since) / 1000)
  if (session.state === 'have_session') {
    const before =
      session.previousMonitor === undefined ? [] : [outside(`, before that mon.${session.previousMonitor}`)]
    return [outside(`mon.${session.monitor}`, 'bold'), outside(` at ${session.addr} for ${since}`), ...before]
  }
  const cause = session.cause === undefined ? [] : [outside(`: ${session.cause}`, 'bad')]
  return [span(` NO SESSION for ${since} `, 'alarm'), span(' looking for a monitor'), ...cause]
}

const HEALTH_RANK = 1

/** The checks as `ceph health detail` prints them. Without enough room, details are left out first. */
function healthSection({ health }: ClusterModel): Section {
  if (health === undefined) return shortened(HEALTH_RANK, 1, [[span('not told yet', 'dim')]])
  const checks = byWeight(health.checks)
  if (checks.length === 0) return shortened(HEALTH_RANK, 1, [[outside(health.status, severityStyle(health.status))]])
  const most = checks.reduce((sum, { detail }) => sum + 1 + detail.length, 0)
  return { rank: HEALTH_RANK, least: Math.min(checks.length, 3), most, lines: rows => checkLines(checks, rows) }
}

/** Errors come first, muted checks last. */
export function byWeight(checks: readonly HealthCheck[]): readonly HealthCheck[] {
  return checks.toSorted((a, b) => weight(a) - weight(b))
}

function weight({ severity, muted }: HealthCheck): number {
  if (muted) return 2
  return severity === 'HEALTH_ERR' ? 0 : 1
}

export function checkLines(checks: readonly HealthCheck[], rows: number): readonly Line[] {
  if (rows < checks.length) return shortened(HEALTH_RANK, 1, checks.map(headLine), 'checks').lines(rows)
  const details = checks.map(({ detail }) => detail.length)
  const given = share(rows - checks.length, details)
  return checks.flatMap((check, i) => [headLine(check), ...detailLines(check.detail, given[i]!)])
}

function headLine({ code, severity, message, muted }: HealthCheck): Line {
  const style = muted ? 'dim' : severityStyle(severity)
  return [outside(`${muted ? '(MUTED) ' : ''}${severityTag(severity)} ${code}`, style), outside(`: ${message}`)]
}

function detailLines(detail: readonly string[], rows: number): readonly Line[] {
  const hidden = detail.length - rows
  const shown = hidden > 0 ? detail.slice(0, Math.max(0, rows - 1)) : detail
  const lines = shown.map(text => [outside(`    ${text.trim()}`)])
  return hidden > 0 && rows > 0 ? [...lines, [span(`    … ${hidden + 1} more`, 'dim')]] : lines
}

const LOG_RANK = 4

const styles: ReadonlyMap<string, Style> = new Map([
  ['[WRN]', 'warning'],
  ['[SEC]', 'warning'],
  ['[ERR]', 'bad']
])

/** The end of the cluster log. */
function logSection({ log, utcOffset }: ClusterModel): Section {
  const title: Line = [span('LOG', 'dim')]
  return {
    rank: LOG_RANK,
    least: Math.min(3, log.length + 1),
    most: log.length + 1,
    lines: rows => [title, ...(rows > 1 ? log.slice(1 - rows) : []).map(line => logLine(line, utcOffset))]
  }
}

function logLine({ at, who, priority, message }: LogView, utcOffset: number): Line {
  const head = span(`${clock(at, utcOffset)} `, 'dim')
  return [head, outside(`${who} `), outside(priority, styles.get(priority) ?? 'plain'), outside(` ${message}`)]
}
