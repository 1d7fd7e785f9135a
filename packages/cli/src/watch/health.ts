import { checksOf } from '@cephwire/observe/json'
import type { Health } from '@cephwire/mon-client'
import type { HealthCheck } from '@cephwire/observe/json'

const tags: ReadonlyMap<string, string> = new Map([
  ['HEALTH_OK', '[INF]'],
  ['HEALTH_WARN', '[WRN]'],
  ['HEALTH_ERR', '[ERR]']
])

/** Returns the tag of a health severity as in the cluster log and `ceph health detail`, such as `[WRN]`. */
export function severityTag(severity: string): string {
  return tags.get(severity) ?? '[???]'
}

/**
 * Describes the changes between two Ceph health reports, worded as in the cluster log. If `before` is undefined,
 * describes all of `after`.
 */
export function healthChanges(before: Health | undefined, after: Health): string[] {
  const old = new Map((before === undefined ? [] : checksOf(before)).map(check => [check.code, check]))
  const checks = checksOf(after)
  const cleared = [...old.values()].filter(({ code }) => !checks.some(check => check.code === code))
  if (before === undefined) return [after.status, ...checks.flatMap(formatCheck)]
  return [
    ...(before.status === after.status ? [] : [`${before.status} → ${after.status}`]),
    ...checks.flatMap(check => checkChanges(old.get(check.code), check)),
    ...cleared.map(({ code, message }) => `Health check cleared: ${code} (was: ${message})`)
  ]
}

/** Formats a health check as `ceph health detail` does. */
function formatCheck({ code, severity, message, detail, muted }: HealthCheck): string[] {
  return [
    `${muted ? '(MUTED) ' : ''}${severityTag(severity)} ${code}: ${message}`,
    ...detail.map(text => `${code}: ${text.trim()}`)
  ]
}

function checkChanges(before: HealthCheck | undefined, after: HealthCheck): string[] {
  const { code, severity, message, detail, muted } = after
  const known = new Set(before?.detail)
  const summary = `${severityTag(severity)} ${message} (${code})`
  const updated = before !== undefined && (before.message !== message || before.severity !== severity)
  return [
    ...(before === undefined ? [`Health check failed: ${summary}`] : []),
    ...(updated ? [`Health check update: ${summary}`] : []),
    ...((before?.muted ?? false) === muted ? [] : [`Health check ${muted ? 'muted' : 'unmuted'}: ${code}`]),
    ...detail.filter(text => !known.has(text)).map(text => `${code}: ${text.trim()}`)
  ]
}
