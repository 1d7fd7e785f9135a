import type { Utime } from '@cephwire/codec'

/** Suffixes of `ceph daemonperf` for the powers of 1000. */
const siUnits = ['', 'k', 'M', 'G', 'T', 'P', 'E']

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
