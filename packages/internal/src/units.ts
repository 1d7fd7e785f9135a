/**
 * Parses an integer with an optional unit prefix, such as `100M` or `4KiB`, as Ceph's `strict_si_cast()` and
 * `strict_iec_cast()` do. Returns undefined for any other text.
 */
export function parseWithUnit(text: string, base: 1000 | 1024): bigint | undefined {
  const [, digits, prefix] =
    (base === 1000 ? /^([+-]?\d+)([KMGTPE])?$/ : /^([+-]?\d+)(?:([KMGTPE])i?)?B?$/).exec(text) ?? []
  if (digits === undefined) return undefined
  return BigInt(digits) * BigInt(base) ** BigInt(prefix === undefined ? 0 : 'KMGTPE'.indexOf(prefix) + 1)
}
