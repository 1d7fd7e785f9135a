/*
  Numbers with units, as Ceph has them       src/include/types.h byte_u_t, si_u_t, format_u()
                                             src/common/ceph_time.cc timespan_str()
*/
const byteUnits = [' B', ' KiB', ' MiB', ' GiB', ' TiB', ' PiB', ' EiB']
const siUnits = ['', 'k', 'M', 'G', 'T', 'P', 'E']
/**
 * Maximum length in characters of a size or count that is printed with decimals, including its unit, as in `1.5 GiB`.
 */
const MAX_LENGTH = 7

/** Formats a byte count with a binary unit, like Ceph's `byte_u_t`: `1.5 GiB`. */
export function formatBytes(bytes: number): string {
  return withUnit(bytes, 1024, byteUnits)
}

/** Formats a count with an SI suffix, like Ceph's `si_u_t`: `1.50k`. */
export function formatCount(count: number): string {
  return withUnit(count, 1000, siUnits)
}

function withUnit(value: number, base: number, units: readonly string[]): string {
  const whole = Math.max(0, Math.trunc(value))
  let index = 0
  for (let rest = whole; rest >= base && index < units.length - 1; rest = Math.floor(rest / base)) index++
  const unit = units[index]!
  const scaled = whole / base ** index
  if (Number.isInteger(scaled)) return `${scaled}${unit}`
  const fits = [2, 1, 0].map(digits => fixed(scaled, digits) + unit).find(text => text.length <= MAX_LENGTH)
  return fits ?? fixed(scaled, 0) + unit
}

/** Formats a number with a fixed number of decimals, rounding half to even like printf. */
function fixed(value: number, digits: number): string {
  const halves = value * 2 ** (digits + 1)
  const down = Math.floor(value * 10 ** digits)
  const isTie = Number.isInteger(halves) && halves % 2 !== 0
  return (isTie && down % 2 === 0 ? down / 10 ** digits : value).toFixed(digits)
}

const DAY_SECONDS = 24 * 3600
/**
 * Units for formatting a duration, each with its length in seconds. A unit is used for durations shorter than its
 * `below` value, also in seconds.
 */
const steps: readonly (readonly [below: number, length: number, unit: string])[] = [
  [120, 1, 's'],
  [120 * 60, 60, 'm'],
  [2 * DAY_SECONDS, 3600, 'h'],
  [14 * DAY_SECONDS, DAY_SECONDS, 'd'],
  [12 * 7 * DAY_SECONDS, 7 * DAY_SECONDS, 'w'],
  [24 * 30 * DAY_SECONDS, 30 * DAY_SECONDS, 'M'],
  [Infinity, 365 * DAY_SECONDS, 'y']
]

/** Formats a duration in whole seconds, minutes, hours, days, weeks, months (`M`) or years: `90s`, `3m`. */
export function formatTimespan(seconds: number): string {
  const whole = Math.max(0, Math.floor(seconds))
  const [, length, unit] = steps.find(([below]) => whole < below) ?? steps[0]!
  return `${Math.floor(whole / length)}${unit}`
}

/**
 * Parses an integer with an optional unit prefix, such as `100M` or `4KiB`, as Ceph's `strict_si_cast()` and
 * `strict_iec_cast()` do. Returns undefined for any other text.
 */
export function parseWithUnit(text: string, base: 1000 | 1024): bigint | undefined {
  const [, digits, prefix] =
    (base === 1000 ? /^([+-]?\d+)([KMGTPE])?$/ : /^([+-]?\d+)(?:([KMGTPE])i?)?B?$/).exec(text) ?? []
  if (digits === undefined) return undefined
  return BigInt(digits) * BigInt(base) ** BigInt(prefix === undefined ? 0 : 'KMGTPE'.indexOf(prefix) + 1)
}
