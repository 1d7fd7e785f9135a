/** Seed and size of the tests that sweep many inputs. See docs/testing.md. */

function numberFrom(variable: string, fallback: number): number {
  const text = process.env[variable] ?? ''
  const value = text === '' ? fallback : Number(text)
  if (!(Number.isFinite(value) && value >= 0)) throw new RangeError(`${variable} must be 0 or more, but is "${text}"`)
  return value
}

/** Seed of every randomized test, from `CEPHWIRE_SEED`. Default: 1. */
export const SEED = numberFrom('CEPHWIRE_SEED', 1)

/** Multiple of its full size at which a sweep runs, from `CEPHWIRE_SCALE`. Default: 0, which runs only the sample. */
const SCALE = numberFrom('CEPHWIRE_SCALE', 0)

/** Whether sweeps run at their full size or more, as in `npm run test:full`. */
export const IS_FULL_SIZE = SCALE >= 1

/** Returns the size of a sweep: `full` times `CEPHWIRE_SCALE`, and at least `sample`. */
export function sized(sample: number, full: number): number {
  return Math.max(sample, Math.round(full * SCALE))
}

/** Returns `count` consecutive seeds. A test that starts at a printed seed repeats that seed's run first. */
export function seeds(count: number): number[] {
  return Array.from({ length: count }, (_, i) => SEED + i)
}

/** Returns all items at full size, otherwise every `stride`th. The seed selects the first. */
export function sampled<T>(items: readonly T[], stride: number): readonly T[] {
  return IS_FULL_SIZE ? items : items.filter((_, i) => i % stride === SEED % Math.min(stride, items.length))
}
