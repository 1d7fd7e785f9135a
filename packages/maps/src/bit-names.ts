/** Returns the names of the bits set in a u64, lowest first. Bits without a name are listed as `unknown`. */
export function bitNames(mask: bigint, names: ReadonlyMap<bigint, string>, unknown: string): string[] {
  const bits = Array.from({ length: 64 }, (_, n) => 1n << BigInt(n)).filter(bit => (mask & bit) !== 0n)
  return bits.map(bit => names.get(bit) ?? unknown)
}
