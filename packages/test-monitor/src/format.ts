/* Formatting of JSON, tables and durations, as Ceph prints them. */
import { formatTimespan as formatSeconds } from '@cephwire/internal'

/** A value that can be serialized as JSON. A bigint is written as a number, without loss of precision. */
export type JsonValue =
  | string
  | number
  | bigint
  | boolean
  | null
  | undefined
  | readonly JsonValue[]
  | { readonly [name: string]: JsonValue }

const INDENT = '    '
const MAX_DEPTH = 256

/** Error thrown for a value that cannot be serialized as JSON, such as a function or a circular structure. */
export class JsonFormatError extends TypeError {}

/**
 * Serializes a value like Ceph's JSONFormatter: as `-f json` does, or with `pretty` as `-f json-pretty` does. Omits
 * properties that are undefined.
 * @throws JsonFormatError if the value cannot be serialized
 */
export function formatJson(value: JsonValue, { pretty = false } = {}): string {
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
      throw new JsonFormatError(`Cannot serialize a value of type ${typeof value} as JSON`)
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

/** Formats a non-integer like printf's `%.17g`. */
function formatDouble(value: number): string {
  const [mantissa = '', exponent = ''] = value.toExponential(16).split('e')
  if (Number(exponent) >= -4) return value.toPrecision(17).replace(/0+$/, '')
  return `${mantissa.replace(/\.?0+$/, '')}e-${exponent.slice(1).padStart(2, '0')}`
}

/** Quotes a string like JSON.stringify(), but escapes control characters as Ceph does. */
function quote(text: string): string {
  return JSON.stringify(text).replace(/\\.|\x7f/g, escaped => controls.get(escaped) ?? escaped)
}

const controls: ReadonlyMap<string, string> = new Map([
  ['\\b', '\\u0008'],
  ['\\f', '\\u000c'],
  ['\\r', '\\u000d'],
  ['\x7f', '\\u007f']
])

/** Serializes a value as JSON with a trailing newline in every format, as many monitor commands do. */
export function jsonLine(value: JsonValue, format: string): string {
  return format === 'json' ? `${formatJson(value)}\n` : formatJson(value, { pretty: true })
}

/** Casts the dump of a map to JsonValue. Dump types have named fields and lack the index signature of JsonValue. */
export const asJson = (dumped: object): JsonValue => dumped as JsonValue

/** Splits a string on whitespace. */
export const words = (text: string): string[] => text.trim().split(/\s+/)

/** A table column. Cells are right-aligned unless `left` is true; `left: 'heading'` left-aligns only the heading. */
export interface Column {
  readonly heading: string
  readonly left?: boolean | 'heading'
}

/** Formats rows as aligned columns, like Ceph's TextTable (src/common/TextTable.cc). */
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

/** Formats a duration given in milliseconds, such as `0.5s`, `5m` or `3d`. */
export function formatTimespan(millis: number): string {
  const seconds = millis / 1000
  return seconds < 2 ? `${Number(seconds.toPrecision(6))}s` : formatSeconds(seconds)
}
