import { redactKeys } from '@cephwire/codec'

/** Hides cephx keys and the credentials in SOCKS URLs. */
export function redactSecrets(text: string): string {
  return redactKeys(text).replace(/(socks\w{0,2}:\/\/)\S{1,1024}@/gi, '$1***@')
}

/** Returns a copy of plain data (arrays, maps and object literals) in whose strings all secrets are hidden. */
export function redactStrings<T>(data: T): T {
  if (typeof data === 'string') return redactSecrets(data) as T
  if (typeof data !== 'object' || data === null) return data
  if (Array.isArray(data)) return data.map(redactStrings) as T
  if (data instanceof Map) return new Map(redactStrings([...(data as Map<unknown, unknown>)])) as T
  if (Object.getPrototypeOf(data) !== Object.prototype) return data
  return Object.fromEntries(redactStrings(Object.entries(data))) as T
}
