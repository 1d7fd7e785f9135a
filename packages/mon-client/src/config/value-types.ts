/*
  Values of options of the type "secs"       src/common/ceph_time.cc, parse_timespan()
    *( digits [ unit ] )                     without a unit: seconds, at the end
*/
import { parseWithUnit } from '@cephwire/internal'

const SECONDS_PER_UNIT: ReadonlyMap<string, number> = new Map(
  (
    [
      [1, 's sec second seconds'],
      [60, 'm min minute minutes'],
      [3600, 'h hr hour hours'],
      [86400, 'd day days'],
      [7 * 86400, 'w wk week weeks'],
      [30 * 86400, 'mo month months'],
      [365 * 86400, 'y yr year years']
    ] as const
  ).flatMap(([seconds, units]) => units.split(' ').map(unit => [unit, seconds] as const))
)

/** Parses a time span such as `300`, `5m` or `1 hour 30 min` into milliseconds. Returns undefined if it is invalid. */
export function parseTimespan(text: string): number | undefined {
  const rest = text.trim()
  if (!/^(\d{1,15}\s*[A-Za-z]+\s*)*(\d{1,15})?$/.test(rest) || rest === '') return undefined
  let seconds = 0
  for (const [, digits, unit] of rest.matchAll(/(\d+)\s*([A-Za-z]*)/g)) {
    const factor = unit === '' ? 1 : SECONDS_PER_UNIT.get(unit!)
    if (factor === undefined) return undefined
    seconds += Number(digits) * factor
  }
  return seconds * 1000
}

/** Parses the value of a Ceph option of type "float". Returns undefined if the text is not a number. */
export function parseDecimal(text: string): number | undefined {
  const number = /^(0x[\da-f]+|[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?)$/i.test(text.trim()) ? Number(text) : NaN
  return Number.isFinite(number) ? number : undefined
}

/** Parses a time span, or a decimal number of seconds, into milliseconds. Earlier releases declared timeouts as "float". */
export function parseDuration(text: string): number | undefined {
  const seconds = parseDecimal(text) ?? -1
  return parseTimespan(text) ?? (seconds >= 0 ? Math.ceil(seconds * 1000) : undefined)
}

/** Parses the value of a Ceph option of type "bool": `true`, `false` or an integer. Returns undefined if it is invalid. */
export function parseBoolean(text: string): boolean | undefined {
  if (/^(true|false)$/i.test(text)) return text.toLowerCase() === 'true'
  return /^[+-]?\d+$/.test(text) && Number(text) === (Number(text) | 0) ? Number(text) !== 0 : undefined
}

/** Parses an integer with an optional unit prefix, such as `100M`. Returns undefined if it is invalid. */
export function parseInteger(text: string, base: 1000 | 1024): number | undefined {
  const value = parseWithUnit(text, base)
  return value === undefined ? undefined : Math.min(Number(value), Number.MAX_SAFE_INTEGER)
}
