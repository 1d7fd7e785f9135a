import { redactKeys } from '@cephwire/codec/internal'

/**
 * Pattern for the `user:password` part of a URL. It matches up to the last `@` on the line, because the password may
 * contain spaces, `/` or `@`.
 */
const URL_CREDENTIALS = /(?<=:\/\/)[^\s:/]{0,256}:[^\n]{0,1024}@/g
/** Pattern for the userinfo part of a SOCKS URL. It also matches if the URL is malformed or contains no password. */
const SOCKS_USERINFO = /(?<=socks\w{0,2}:\/\/)\S{1,1024}@/gi

/** Redacts cephx keys and the credentials in URLs. */
export function redactSecrets(text: string): string {
  const redacted = redactKeys(text)
  if (!redacted.includes('@')) return redacted
  return redacted.replace(URL_CREDENTIALS, '***@').replace(SOCKS_USERINFO, '***@')
}

/** Returns a deep copy of plain data (arrays, maps and object literals) with the secrets in all strings redacted. */
export function redactStrings<T>(data: T): T {
  if (typeof data === 'string') return redactSecrets(data) as T
  if (typeof data !== 'object' || data === null) return data
  if (Array.isArray(data)) return data.map((item: unknown) => redactStrings(item)) as T
  if (data instanceof Map) return new Map(redactStrings([...(data as Map<unknown, unknown>)])) as T
  if (Object.getPrototypeOf(data) !== Object.prototype) return data
  return Object.fromEntries(redactStrings(Object.entries(data))) as T
}
