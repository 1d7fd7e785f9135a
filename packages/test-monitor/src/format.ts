/* How Ceph prints JSON, tables, sizes and times. */
import { checkOptions } from '@cephwire/internal'

/** A value that JSON can express. A bigint is a number with all its digits. */
export type JsonValue =
  string | number | bigint | boolean | null | undefined | readonly JsonValue[] | { readonly [name: string]: JsonValue }

const INDENT = '    '
const MAX_DEPTH = 256

/** Thrown for a value that JSON cannot express, such as a function or an object that contains itself. */
export class JsonFormatError extends TypeError {}

/**
 * Returns JSON in the layout of Ceph's JSONFormatter: that of `-f json`, or with `pretty` that of `-f json-pretty`.
 * Properties that are undefined are left out.
 *
 * @throws JsonFormatError
 */
export function formatJson(value: JsonValue, options: { readonly pretty?: boolean | undefined } = {}): string {
  checkOptions(options, { pretty: 'boolean' }, 'formatJson')
  const { pretty = false } = options
  return write(value, pretty ? '\n' : '', pretty, 0) + (pretty ? '\n' : '')
}

function write(value: unknown, newline: string, pretty: boolean, depth: number): string {
  if (depth > MAX_DEPTH) throw new JsonFormatError('The value is nested too deeply')
  switch (typeof value) {
    case 'string':
      return quote(value)
    case 'boolean':
    case 'bigint':
      return value.toString()
    case 'number':
      if (!Number.isFinite(value)) return 'null'
      return Number.isInteger(value) ? String(value) : formatDouble(value)
    case 'object':
      if (value === null) return 'null'
      return Array.isArray(value)
        ? writeArray(value, newline, pretty, depth)
        : writeObject(value, newline, pretty, depth)
    default:
      throw new JsonFormatError(`A ${typeof value} has no JSON`)
  }
}

function writeArray(values: readonly unknown[], newline: string, pretty: boolean, depth: number): string {
  const inner = pretty ? newline + INDENT : ''
  const items = values.map(item => inner + write(item, inner, pretty, depth + 1))
  return items.length === 0 ? '[]' : `[${items.join(',')}${newline}]`
}

function writeObject(value: object, newline: string, pretty: boolean, depth: number): string {
  const inner = pretty ? newline + INDENT : ''
  const colon = pretty ? ': ' : ':'
  const items = Object.entries(value)
    .filter(([, item]) => item !== undefined)
    .map(([name, item]) => inner + quote(name) + colon + write(item, inner, pretty, depth + 1))
  return items.length === 0 ? '{}' : `{${items.join(',')}${newline}}`
}

/** A number with a fraction, as `%.17g` prints it. */
function formatDouble(value: number): string {
  const [mantissa = '', exponent = ''] = value.toExponential(16).split('e')
  if (Number(exponent) >= -4) return value.toPrecision(17).replace(/0+$/, '')
  return `${mantissa.replace(/\.?0+$/, '')}e-${exponent.slice(1).padStart(2, '0')}`
}

/** Like JSON.stringify, but with control characters as Ceph writes them. */
function quote(text: string): string {
  return JSON.stringify(text).replace(/\\.|\x7f/g, escaped => controls.get(escaped) ?? escaped)
}

const controls: ReadonlyMap<string, string> = new Map([
  ['\\b', '\\u0008'],
  ['\\f', '\\u000c'],
  ['\\r', '\\u000d'],
  ['\x7f', '\\u007f']
])

/** JSON that ends with a newline in every format, as many of the monitors' commands print it. */
export function jsonLine(value: JsonValue, format: string): string {
  return format === 'json' ? `${formatJson(value)}\n` : formatJson(value, { pretty: true })
}

/** The JSON of a map: its types name their fields, which JsonValue does not. */
export const asJson = (dumped: object): JsonValue => dumped as JsonValue

/** `a b c` → the words. */
export const words = (text: string): string[] => text.trim().split(/\s+/)

/** A column. Text is put to the right unless `left`; `heading` puts only the heading to the left. */
export interface Column {
  readonly heading: string
  readonly left?: boolean | 'heading'
}

/** Lines in columns as Ceph prints them: src/common/TextTable.cc */
export function formatTable(columns: readonly Column[], rows: readonly (readonly string[])[]): string {
  const widths = columns.map(({ heading }, i) => Math.max(heading.length, ...rows.map(row => row[i]?.length ?? 0)))
  const line = (cells: readonly string[], isLeft: (column: Column) => boolean): string => {
    const padded = columns.map((column, i) => {
      const cell = cells[i] ?? ''
      return isLeft(column) ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!)
    })
    return `${padded.join('  ')}\n`
  }
  const headings = columns.map(({ heading }) => heading)
  return (
    line(headings, ({ left = false }) => left !== false) + rows.map(row => line(row, c => c.left === true)).join('')
  )
}

const binaryUnits = [' B', ' KiB', ' MiB', ' GiB', ' TiB', ' PiB', ' EiB']
const decimalUnits = ['', 'k', 'M', 'G', 'T', 'P', 'E']
/** Ceph drops decimals until a number with its unit fits. */
const MAX_SCALED_LENGTH = 7

/** `43 KiB`, `1.3 MiB`: src/include/types.h, byte_u_t */
export const formatBytes = (bytes: number): string => formatScaled(Math.floor(bytes), 1024, binaryUnits)

/** `999`, `1.23k`: src/include/types.h, si_u_t */
export const formatCount = (count: number): string => formatScaled(Math.floor(count), 1000, decimalUnits)

function formatScaled(value: number, base: number, units: readonly string[]): string {
  let index = 0
  while (value >= base ** (index + 1) && index < units.length - 1) index++
  const scaled = value / base ** index
  const candidates = (Number.isInteger(scaled) ? [0] : [2, 1, 0]).map(digits => scaled.toFixed(digits) + units[index]!)
  return candidates.find(text => text.length <= MAX_SCALED_LENGTH) ?? candidates.at(-1)!
}

const MINUTE = 60
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR

/** Units, and the seconds up to which Ceph uses them: src/common/ceph_time.cc, timespan_str */
const units = [
  { name: 's', seconds: 1, below: 2 * MINUTE },
  { name: 'm', seconds: MINUTE, below: 2 * HOUR },
  { name: 'h', seconds: HOUR, below: 2 * DAY },
  { name: 'd', seconds: DAY, below: 14 * DAY },
  { name: 'w', seconds: 7 * DAY, below: 12 * 7 * DAY },
  { name: 'M', seconds: 30 * DAY, below: 24 * 30 * DAY },
  { name: 'y', seconds: 365 * DAY, below: Infinity }
] as const

/** A duration: `0.5s`, `5m`, `3d`. */
export function formatTimespan(millis: number): string {
  const seconds = millis / 1000
  if (seconds < 2) return `${Number(seconds.toPrecision(6))}s`
  const { name, seconds: size } = units.find(({ below }) => seconds < below)!
  return `${Math.floor(seconds / size)}${name}`
}
