/** Seeded pseudorandom number generator for tests. */
export interface Random {
  /** Seed of the generator. Print it on failure to reproduce the run. */
  readonly seed: number
  /** Returns a number in the range [0, 1). */
  next(): number
  /** Returns an integer in the range [0, bound). */
  below(bound: number): number
  bytes(length: number): Uint8Array
}

/** Creates a deterministic mulberry32 pseudorandom number generator from a seed. */
export function createRandom(seed: number): Random {
  let state = seed >>> 0
  const next = (): number => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)) ^ mixed
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000
  }
  const below = (bound: number): number => Math.floor(next() * bound)
  return { seed, next, below, bytes: length => new Uint8Array(length).map(() => below(256)) }
}
