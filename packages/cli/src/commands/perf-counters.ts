import { fields, number, text } from '@cephwire/observe/json'
import { escapeLine } from '../escape.js'

/** A daemon's performance counter, as defined in src/common/perf_counters.h. */
export interface Counter {
  readonly section: string
  readonly name: string
  /** Short name of the counter, used as its column heading. */
  readonly nick: string
  readonly priority: number
  /**
   * Whether a perf counter only increases (PERFCOUNTER_COUNTER). `cephwire daemonperf` shows the increase per interval
   * for such a counter.
   */
  readonly isMonotonic: boolean
  /**
   * Whether the counter is a PERFCOUNTER_LONGRUNAVG: a sum of durations with a sample count. It is shown as a mean in
   * milliseconds.
   */
  readonly isAverage: boolean
}

const LONG_RUNNING_AVG = 4
const COUNTER = 8

/**
 * Selects perf counters by name pattern and minimum priority, keeping the daemon's order.
 * @param schema the output of `perf schema`
 */
export function selectCounters(
  schema: unknown,
  patterns: readonly string[] | undefined,
  minPriority: number
): readonly Counter[] {
  return Object.entries(fields(schema)).flatMap(([section, counters]) =>
    Object.entries(fields(counters)).flatMap(([name, value]) => {
      const { type, nick, priority } = fields(value)
      const bits = number(type)
      const counter: Counter = {
        section,
        name,
        nick: escapeLine(text(nick)),
        priority: number(priority),
        isMonotonic: (bits & COUNTER) !== 0,
        isAverage: (bits & LONG_RUNNING_AVG) !== 0
      }
      const wanted = patterns?.some(p => globMatches(name, p) || globMatches(`${section}.${name}`, p)) ?? true
      return wanted && counter.priority >= minPriority ? [counter] : []
    })
  )
}

/**
 * Computes the value to display for a counter from two consecutive samples.
 * @param now the current output of `perf dump`
 * @param before the previous output
 */
export function valueOf({ section, name, isMonotonic, isAverage }: Counter, now: unknown, before: unknown): number {
  const [current, previous] = [now, before].map(dump => fields(fields(dump)[section])[name])
  if (isMonotonic) return Math.max(number(current) - number(previous), 0)
  if (!isAverage) return number(current)
  const since = (field: string): number => number(fields(current)[field]) - number(fields(previous)[field])
  const entries = since('avgcount')
  return entries === 0 ? 0 : (since('sum') / entries) * 1000
}

/** Returns whether a name matches a glob pattern with `*`, `?`, `[a-z]` and `[!a]`. */
export function globMatches(name: string, pattern: string): boolean {
  let n = 0
  let p = 0
  // Backtracking point: only the last `*` is retried, so the time is bounded by the product of the lengths.
  let starName = -1
  let starPattern = -1
  while (n < name.length) {
    const next = p < pattern.length ? matchOne(name[n]!, pattern, p) : undefined
    if (pattern[p] === '*') {
      starName = n
      starPattern = ++p
    } else if (next !== undefined) {
      n++
      p = next
    } else if (starPattern >= 0) {
      n = ++starName
      p = starPattern
    } else {
      return false
    }
  }
  while (pattern[p] === '*') p++
  return p === pattern.length
}

/**
 * Matches one character against the glob element at index `p`. Returns the index of the next element in the pattern, or
 * undefined on a mismatch.
 */
function matchOne(char: string, pattern: string, p: number): number | undefined {
  if (pattern[p] === '?') return p + 1
  const not = pattern[p + 1] === '!' ? 1 : 0
  // A `]` at the start of a character class is a literal.
  const end = pattern[p] === '[' ? pattern.indexOf(']', p + 2 + not) : -1
  if (end < 0) return pattern[p] === char ? p + 1 : undefined
  let found = false
  for (let i = p + 1 + not; i < end; i++) {
    if (pattern[i + 1] === '-' && i + 2 < end) {
      found ||= pattern[i]! <= char && char <= pattern[i + 2]!
      i += 2
    } else {
      found ||= pattern[i] === char
    }
  }
  return found === (not === 0) ? end + 1 : undefined
}
