import type { Utime } from '@cephwire/codec'

/*
  Numbers as Ceph prints them                src/include/types.h byte_u_t, si_u_t, format_u()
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

/** Formats a number in a fixed width like `ceph daemonperf`: ` 12k`. The last character is the unit or a space. */
export function formatShort(value: number, width: number): string {
  const digitWidth = width - 1
  const digits = (unit: number): string => String(Math.floor(Math.trunc(value) / 1000 ** unit))
  let unit = 0
  while (digits(unit).length > digitWidth && unit < siUnits.length - 1) unit++
  if (unit === 0) return `${String(Math.trunc(value)).padStart(digitWidth)} `
  const cut = (value / 1000 ** unit).toFixed(6).slice(0, digitWidth)
  return `${cut.endsWith('.') ? ` ${cut.slice(0, -1)}` : cut}${siUnits[unit]!}`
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

/** Formats a latency in milliseconds: `0.5 ms`, `120 ms`. */
export function formatMillis(millis: number): string {
  return millis < 100 ? `${millis.toFixed(1)} ms` : `${Math.round(millis)} ms`
}

/** Threshold in seconds below which Ceph prints a `utime_t` as a duration instead of a date. */
const TEN_YEARS_SECONDS = 10 * 365 * 24 * 3600

/**
 * Formats a timestamp like Ceph: `2024-05-31T12:11:12.345678+0200`.
 * @param utcOffsetMinutes minutes that the time zone is ahead of UTC. Default: the local time zone
 */
export function formatLocal(
  { sec, nsec }: Utime,
  utcOffsetMinutes = -new Date(sec * 1000).getTimezoneOffset()
): string {
  const micros = String(Math.floor(nsec / 1000)).padStart(6, '0')
  if (sec < TEN_YEARS_SECONDS) return `${sec}.${micros}`
  const local = new Date(sec * 1000 + utcOffsetMinutes * 60_000).toISOString().slice(0, 19)
  const minutes = Math.abs(utcOffsetMinutes)
  const zone = Math.floor(minutes / 60) * 100 + Math.floor(minutes % 60)
  return `${local}.${micros}${utcOffsetMinutes < 0 ? '-' : '+'}${String(zone).padStart(4, '0')}`
}
