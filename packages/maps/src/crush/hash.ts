/*
  CRUSH_HASH_RJENKINS1                       src/crush/hash.c

  Bob Jenkins' three-word mix, applied to pairs of the arguments and two constants, with the running hash as the third word:
    2 words  (a b) (x a) (b y)
    3 words  (a b) (c x) (y a) (b x) (y c)
    4 words  (a b) (c d) (a x) (y b) (c x) (y d)
*/
const SEED = 1315423911
const X = 231232
const Y = 1232

/** Number of the only hash function that CRUSH has: `CRUSH_HASH_RJENKINS1`. */
export const RJENKINS1 = 0

/**
 * Reusable scratch array of the rjenkins hash, which holds its arguments and its two mixing constants. The hash is
 * called too often to allocate an array each time.
 */
const words = new Int32Array(6)
const [A, B, C, D, XX, YY] = [0, 1, 2, 3, 4, 5] as const

function mix(left: number, right: number, hash: number): number {
  let a = words[left]!
  let b = words[right]!
  let c = hash
  a = (a - b - c) ^ (c >>> 13)
  b = (b - c - a) ^ (a << 8)
  c = (c - a - b) ^ (b >>> 13)
  a = (a - b - c) ^ (c >>> 12)
  b = (b - c - a) ^ (a << 16)
  c = (c - a - b) ^ (b >>> 5)
  a = (a - b - c) ^ (c >>> 3)
  b = (b - c - a) ^ (a << 10)
  c = (c - a - b) ^ (b >>> 15)
  words[left] = a
  words[right] = b
  return c
}

function load(a: number, b: number, c: number, d: number): void {
  words[A] = a
  words[B] = b
  words[C] = c
  words[D] = d
  words[XX] = X
  words[YY] = Y
}

/** Hashes two 32-bit integers to a u32, like `crush_hash32_2()`. Returns 0 for an unknown hash type. */
export function crushHash2(type: number, a: number, b: number): number {
  if (type !== RJENKINS1) return 0
  load(a, b, 0, 0)
  let hash = mix(A, B, SEED ^ a ^ b)
  hash = mix(XX, A, hash)
  return mix(B, YY, hash) >>> 0
}

/**
 * Hashes three 32-bit integers like `crush_hash32_3()`, but to a signed number, which V8 need not allocate. It runs for each item of
 * each straw2 bucket on a PG's way, so its five mixes are written out on local variables.
 */
export function crushHash3(type: number, first: number, second: number, third: number): number {
  if (type !== RJENKINS1) return 0
  let a = first | 0
  let b = second | 0
  let c = third | 0
  let x = X | 0
  let y = Y | 0
  let hash = SEED ^ a ^ b ^ c

  a = (a - b - hash) ^ (hash >>> 13)
  b = (b - hash - a) ^ (a << 8)
  hash = (hash - a - b) ^ (b >>> 13)
  a = (a - b - hash) ^ (hash >>> 12)
  b = (b - hash - a) ^ (a << 16)
  hash = (hash - a - b) ^ (b >>> 5)
  a = (a - b - hash) ^ (hash >>> 3)
  b = (b - hash - a) ^ (a << 10)
  hash = (hash - a - b) ^ (b >>> 15)

  c = (c - x - hash) ^ (hash >>> 13)
  x = (x - hash - c) ^ (c << 8)
  hash = (hash - c - x) ^ (x >>> 13)
  c = (c - x - hash) ^ (hash >>> 12)
  x = (x - hash - c) ^ (c << 16)
  hash = (hash - c - x) ^ (x >>> 5)
  c = (c - x - hash) ^ (hash >>> 3)
  x = (x - hash - c) ^ (c << 10)
  hash = (hash - c - x) ^ (x >>> 15)

  y = (y - a - hash) ^ (hash >>> 13)
  a = (a - hash - y) ^ (y << 8)
  hash = (hash - y - a) ^ (a >>> 13)
  y = (y - a - hash) ^ (hash >>> 12)
  a = (a - hash - y) ^ (y << 16)
  hash = (hash - y - a) ^ (a >>> 5)
  y = (y - a - hash) ^ (hash >>> 3)
  a = (a - hash - y) ^ (y << 10)
  hash = (hash - y - a) ^ (a >>> 15)

  b = (b - x - hash) ^ (hash >>> 13)
  x = (x - hash - b) ^ (b << 8)
  hash = (hash - b - x) ^ (x >>> 13)
  b = (b - x - hash) ^ (hash >>> 12)
  x = (x - hash - b) ^ (b << 16)
  hash = (hash - b - x) ^ (x >>> 5)
  b = (b - x - hash) ^ (hash >>> 3)
  x = (x - hash - b) ^ (b << 10)
  hash = (hash - b - x) ^ (x >>> 15)

  y = (y - c - hash) ^ (hash >>> 13)
  c = (c - hash - y) ^ (y << 8)
  hash = (hash - y - c) ^ (c >>> 13)
  y = (y - c - hash) ^ (hash >>> 12)
  c = (c - hash - y) ^ (y << 16)
  hash = (hash - y - c) ^ (c >>> 5)
  y = (y - c - hash) ^ (hash >>> 3)
  c = (c - hash - y) ^ (y << 10)
  hash = (hash - y - c) ^ (c >>> 15)

  return hash
}

/** Hashes four 32-bit integers to a u32, like `crush_hash32_4()`. */
export function crushHash4(type: number, a: number, b: number, c: number, d: number): number {
  if (type !== RJENKINS1) return 0
  load(a, b, c, d)
  let hash = mix(A, B, SEED ^ a ^ b ^ c ^ d)
  hash = mix(C, D, hash)
  hash = mix(A, XX, hash)
  hash = mix(YY, B, hash)
  hash = mix(C, XX, hash)
  return mix(YY, D, hash) >>> 0
}

/*
  crush_ln()                                 src/crush/mapper.c, src/crush/crush_ln_table.h

  Fixed-point log2. The input is shifted left until it is at least 2^15, and split into two factors, 1 + k/128 and
  1 + j/2^15, whose logarithms are added. Ceph's table for the first factor is exact. Its table for the second is not: most
  entries share a constant error, and the rest follow no formula. Placement depends on every bit.
*/
const K = 128
const J = 256
const ONE = 2 ** 48

/**
 * Systematic error in Ceph's `__LL_tbl` lookup table for `crush_ln()`: the amount by which its entries, except 0 and 1,
 * exceed the exact logarithm. It is reproduced so that placement matches Ceph's.
 */
const OFFSET = 0x147700000

/**
 * Entries of Ceph's `__LL_tbl` lookup table for `crush_ln()` that cannot be computed from a formula, keyed by index.
 */
const irregular: ReadonlyMap<number, number> = new Map([
  [56, 0xa2b07f3458],
  [127, 0x16df6ca19bd],
  [134, 0x182b07f3458],
  [181, 0x209c06e6212],
  [184, 0x212b07f3458],
  [188, 0x21d6a73a78f],
  [193, 0x22c23679b4e],
  [198, 0x23a2c3b0ea4],
  [199, 0x23d13ee805b],
  [200, 0x24035e9221f],
  [203, 0x247ed646bfe],
  [207, 0x25492644d65],
  [210, 0x25d13ee805b],
  [212, 0x26296453882],
  [216, 0x26d32f798a9],
  [222, 0x27e6580aecb],
  [225, 0x287bdbf5255],
  [227, 0x28d13ee805b],
  [228, 0x29035e9221f],
  [229, 0x29296453882],
  [231, 0x29902a37aab],
  [233, 0x29deabd1083],
  [235, 0x2a4c7605d61],
  [236, 0x2a7bdbf5255],
  [237, 0x2a96056dafc],
  [238, 0x2ac3daf14ef],
  [239, 0x2af1b019eca],
  [240, 0x2b296453882],
  [241, 0x2b5d022d80f],
  [243, 0x2ba9012e713],
  [244, 0x2bd6d4901cc],
  [245, 0x2c04a796cf6],
  [246, 0x2c327a428a6],
  [247, 0x2c61a5e8f4c],
  [248, 0x2c8e1e891f6],
  [249, 0x2cbbf023fc2],
  [250, 0x2ce9c163e6e],
  [251, 0x2d179248e13],
  [252, 0x2d4562d2ec6],
  [253, 0x2d73330209d],
  [254, 0x2da102d63b0],
  [255, 0x2dced24f814]
])

/**
 * Lookup table of `crush_ln()` for the high bits of its input: entry k is 2^48·log2(1 + k/128). As in Ceph, the last
 * entry is too small by 2^32.
 */
const highs = Array.from({ length: K + 1 }, (_, k) =>
  k === K ? 0xffff00000000 : Math.floor(ONE * Math.log2(1 + k / K))
)

/**
 * Lookup table of `crush_ln()` for the low bits of its input: entry j is 2^48·log2(1 + j/2^15). It reproduces the
 * errors in Ceph's table.
 */
const lows = Array.from({ length: J }, (_, j) => {
  return irregular.get(j) ?? Math.floor(ONE * Math.log2(1 + j / 2 ** 15)) + (j < 2 ? 0 : OFFSET)
})

/** Returns the fractional part of the fixed-point log2 of a normalized input (at least 2^15). */
function lnOfNormal(x: number): number {
  const k = (x >> 8) - K
  // Ceph multiplies by a reciprocal that is rounded up, which gives the same quotient.
  const j = Math.floor((x * K) / (K + k)) & 0xff
  return Math.floor((highs[k]! + lows[j]!) / 16)
}

function lnOf(input: number): number {
  const shift = Math.max(0, Math.clz32(input + 1) - 16)
  return (15 - shift) * 2 ** 44 + lnOfNormal((input + 1) << shift)
}

/**
 * Cache of `crushLn()` results, filled lazily. Precomputing all entries would take longer than reading an object from
 * the cluster for the first time.
 */
const table = new Float64Array(0x10000)

/** Returns approximately 2^44·log2(input + 1) for a 16-bit input. Bit-exact with Ceph's `crush_ln()`. */
export function crushLn(input: number): number {
  table[input] ||= lnOf(input)
  return table[input]
}
