/*
  Dates as `rbd` parses and prints them

  `rbd` passes `--expires-at` and `--expired-before` to GNU date. The common forms are parsed here, so that they also
  work where GNU date is not installed.
*/
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { invalidArgumentError } from './target.js'

/**
 * Functions that add an amount of time to a date, keyed by unit. Adding days or longer units preserves the local time
 * of day.
 */
const units: Readonly<Record<string, (date: Date, count: number) => unknown>> = {
  sec: (date, count) => date.setTime(date.getTime() + count * 1000),
  min: (date, count) => date.setTime(date.getTime() + count * 60_000),
  hour: (date, count) => date.setTime(date.getTime() + count * 3_600_000),
  day: (date, count) => date.setDate(date.getDate() + count),
  week: (date, count) => date.setDate(date.getDate() + count * 7),
  month: (date, count) => date.setMonth(date.getMonth() + count),
  year: (date, count) => date.setFullYear(date.getFullYear() + count)
}

const ISO_DATE = /^(\d{4}-\d\d-\d\d)(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?) ?(Z|[+-]\d\d:?\d\d)?)?$/
const RELATIVE_ITEM =
  /\s*(?:now|([+-]?)\s*(\d+)\s*(sec|min|hour|day|week|month|year)(?:(?<=sec)ond|(?<=min)ute)?s?( ago)?)\s*/giy

/**
 * Parses a date given as `@SECONDS`, in ISO 8601 format, or as a relative time such as `now + 2 hours`. Returns
 * undefined for any other format.
 */
export function parseCommonDate(text: string, now = new Date()): Date | undefined {
  if (/^@\d+$/.test(text)) return new Date(Number(text.slice(1)) * 1000)
  const [, day, time = '00:00', zone = ''] = ISO_DATE.exec(text) ?? []
  if (day !== undefined) {
    // Date would roll a day such as February 30 over to the next month.
    const isValid = new Date(day).getUTCDate() === Number(day.slice(-2))
    return isValid ? new Date(`${day}T${time}${zone}`) : undefined
  }
  const date = new Date(now)
  let parsed = 0
  for (const [item, sign, count, unit, ago] of text.matchAll(RELATIVE_ITEM)) {
    if (unit !== undefined) units[unit.toLowerCase()]!(date, Number(`${sign!}${count!}`) * (ago === undefined ? 1 : -1))
    parsed += item.length
  }
  return parsed > 0 && parsed === text.length ? date : undefined
}

/**
 * Parses a date in any form that GNU date accepts.
 * @throws ToolError for an invalid date
 */
export async function parseDate(text: string): Promise<Date> {
  const askDate = async (): Promise<Date> => {
    const { stdout } = await promisify(execFile)('/bin/date', [`--date=${text}`, '+%s']).catch(() => ({ stdout: '' }))
    return new Date(parseInt(stdout) * 1000)
  }
  const date = parseCommonDate(text) ?? (await askDate())
  if (Number.isNaN(date.getTime())) throw invalidArgumentError('error calling /bin/date: (22) Invalid argument')
  return date
}

/** Formats a local time as Ceph prints a `utime_t`: `2026-12-24T21:29:18.000000+0100`. */
export function formatLocalUtime(time: Date): string {
  const local = new Date(time.getTime() - time.getTimezoneOffset() * 60_000)
  return `${local.toISOString().slice(0, -1)}000${time.toTimeString().slice(12, 17)}`
}

/** Formats a local time like ctime(3): `Thu Dec 24 21:29:18 2026`. */
export function formatTime(time: Date): string {
  const [weekday, month, day = '', year] = time.toString().split(' ')
  return [weekday, month, day.replace(/^0/, ' '), time.toTimeString().slice(0, 8), year].join(' ')
}
