/*
  Parsing and formatting of IP addresses, compatible with inet_pton() and inet_ntop(). This package also runs in browsers, so
  it does not use node:net.
*/

const IPV4 = /^(?:(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(?:\.(?=\d)|$)){4}$/
const WORD = /^[\da-f]{1,4}$/i

/** Returns whether a string is an IPv4 address, such as `10.0.0.1`. */
export function isIPv4(text: string): boolean {
  return IPV4.test(text)
}

/** Returns whether a string is an IPv6 address, such as `fd00::1`, without brackets or a zone. */
export function isIPv6(text: string): boolean {
  return text.includes(':') && parseIPv6(text) !== undefined
}

/** Parses an IPv6 address into its 16 bytes. Returns undefined if the text is not an IPv6 address. */
export function parseIPv6(text: string): Uint8Array | undefined {
  const end = text.slice(text.lastIndexOf(':') + 1)
  if (end.includes('.')) {
    if (!isIPv4(end)) return undefined
    const [a = 0, b = 0, c = 0, d = 0] = end.split('.').map(Number)
    return parseIPv6(`${text.slice(0, -end.length)}${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}`)
  }
  const [head = [], tail, more] = text.split('::').map(part => (part === '' ? [] : part.split(':')))
  const missing = 8 - head.length - (tail?.length ?? 0)
  if (more !== undefined || (tail === undefined ? missing !== 0 : missing < 1)) return undefined
  const words = [...head, ...new Array<string>(missing).fill('0'), ...(tail ?? [])]
  if (!words.every(word => WORD.test(word))) return undefined
  return Uint8Array.from(words.map(word => Number.parseInt(word, 16)).flatMap(word => [word >> 8, word & 0xff]))
}

/** Formats 16 bytes as an IPv6 address, like inet_ntop(). */
export function formatIPv6(bytes: Uint8Array): string {
  const words = Array.from({ length: 8 }, (_, i) => bytes[2 * i]! * 256 + bytes[2 * i + 1]!)
  const { start, length } = longestZeros(words)
  const dotted = start === 0 && (length === 6 || (length === 5 && words[5] === 0xffff))
  const parts = words.map(word => word.toString(16))
  if (dotted) parts.splice(6, 2, bytes.subarray(12).join('.'))
  if (length < 2) return parts.join(':')
  return `${parts.slice(0, start).join(':')}::${parts.slice(start + length).join(':')}`
}

function longestZeros(words: readonly number[]): { start: number; length: number } {
  let best = { start: 0, length: 0 }
  for (let start = 0; start < words.length; start++) {
    let length = 0
    while (words[start + length] === 0) length++
    if (length > best.length) best = { start, length }
  }
  return best
}
