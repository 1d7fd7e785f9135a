import { ArgumentError } from './arg-type.js'
import type { ArgType, ArgTypeParameters } from './arg-type.js'

/** Like Python's int() with base 0: with sign, `0x`, `0o`, `0b` and underscores between digits, without leading zeros. */
const integer = /^([+-]?)(0x(?:_?[\da-f])+|0o(?:_?[0-7])+|0b(?:_?[01])+|[1-9](?:_?\d)*|0(?:_?0)*)$/i

/** A decimal integer, with an optional sign and underscores between digits. */
export function parseDecimal(text: string): bigint | undefined {
  return parseInteger(text, /^([+-]?)(\d+(?:_\d+)*)$/)
}

function parseInteger(text: string, pattern = integer): bigint | undefined {
  const match = pattern.exec(text.trim())
  if (match === null) return undefined
  const value = BigInt(match[2]!.replaceAll('_', ''))
  return match[1] === '-' ? -value : value
}

/** CephInt: an integer of any size. `range` is `least|greatest`. */
export function cephInt({ range = '' }: ArgTypeParameters): ArgType {
  const bounds = splitRange(range).map(bound => parseInteger(bound) ?? 0n)
  return {
    text: `<int${rangeText(bounds)}>`,
    parse(word) {
      const value = parseInteger(word)
      if (value === undefined) throw new ArgumentError(`${word} doesn't represent an int`)
      checkRange(value, bounds)
      return value
    }
  }
}

/** Like Python's float(), but without infinity and NaN, which JSON cannot express. */
const float = /^[+-]?(?:\d+(?:_\d+)*(?:\.(?:\d+(?:_\d+)*)?)?|\.\d+(?:_\d+)*)(?:e[+-]?\d+(?:_\d+)*)?$/i

/** CephFloat */
export function cephFloat({ range = '' }: ArgTypeParameters): ArgType {
  const bounds = splitRange(range).map(Number)
  return {
    text: `<float${rangeText(bounds)}>`,
    parse(word) {
      const value = Number(word.replaceAll('_', ''))
      if (!float.test(word.trim()) || !Number.isFinite(value))
        throw new ArgumentError(`${word} doesn't represent a float`)
      checkRange(value, bounds)
      return value
    }
  }
}

function splitRange(range: unknown): readonly string[] {
  return typeof range === 'string' && range !== '' ? range.split('|') : []
}

function rangeText(bounds: readonly (bigint | number)[]): string {
  return bounds.length === 0 ? '' : `[${printed(bounds[0]!)}-${bounds[1] === undefined ? '' : printed(bounds[1])}]`
}

function checkRange<T extends bigint | number>(value: T, [least, greatest]: readonly T[]): void {
  if ((least === undefined || value >= least) && (greatest === undefined || value <= greatest)) return
  const range = [least, greatest].filter(bound => bound !== undefined).map(printed)
  throw new ArgumentError(`${printed(value)} not in range [${range.join(', ')}]`)
}

/** Prints a float with a fraction: 1.0 */
function printed(value: bigint | number): string {
  return typeof value === 'number' && Number.isInteger(value) ? value.toFixed(1) : value.toString()
}
