import { redactKeys } from '@cephwire/codec/internal'

/**
 * Pattern for the `user:password` part of a URL. It matches up to the last `@` on the line, because the password may
 * contain spaces, `/` or `@`.
 */
const URL_CREDENTIALS = /(?<=:\/\/)[^\s:/]{0,256}:[^\n]{0,1024}@/g
/** Pattern for the userinfo part of a SOCKS URL. It also matches if the URL is malformed or contains no password. */
const SOCKS_USERINFO = /(?<=socks\w{0,2}:\/\/)\S{1,1024}@/gi

/**
 * Pattern for the `user:password` part of a word without a scheme, `user:password@host`. An image spec such as
 * `vms/a:b@monday` does not match, because a user name contains no `/`. Neither does a container image,
 * `registry:5000/ceph@sha256:…`.
 */
const BARE_CREDENTIALS = /(?<![\w.+%/:-])[\w.+%-]{1,256}:(?!\/\/|\d+\/)\S{1,1024}@/g

/** Redacts cephx keys, the credentials in URLs, and those in `user:password@host`. */
export function redactSecrets(text: string): string {
  const redacted = redactKeys(text)
  if (!redacted.includes('@')) return redacted
  return redacted.replace(URL_CREDENTIALS, '***@').replace(SOCKS_USERINFO, '***@').replace(BARE_CREDENTIALS, '***@')
}

/**
 * Returns {@link redactSecrets}, extended to the `user:password@host` arguments of a command line. Knowing them, it also
 * finds a password with spaces, or one that a parser has cut off at `@` or `/`.
 */
export function redactorFor(argv: readonly string[]): (text: string) => string {
  const credentials = argv.flatMap(arg => {
    const [, user, password] = /^(?:--?[\w-]+=)?([\w.+%-]+:)(?!\/\/)(.+)@/s.exec(arg) ?? []
    return user === undefined ? [] : [{ user, password: password! }]
  })
  const redactPasswords = (text: string): string =>
    credentials.reduce((redacted, { user, password }) => {
      const [first, ...rest] = redacted.split(user)
      return [first, ...rest.map(part => redactPrefix(part, password))].join(user)
    }, text)
  return text => redactSecrets(redactPasswords(text))
}

/** Redacts the longest prefix that a text shares with a password. */
function redactPrefix(text: string, password: string): string {
  let length = 0
  while (length < password.length && text[length] === password[length]) length++
  return length === 0 ? text : `***${text.slice(length)}`
}

/** Returns a deep copy of plain data (arrays, maps and object literals) with the secrets in all strings redacted. */
export function redactStrings<T>(data: T, redact = redactSecrets): T {
  if (typeof data === 'string') return redact(data) as T
  if (typeof data !== 'object' || data === null) return data
  if (Array.isArray(data)) return data.map((item: unknown) => redactStrings(item, redact)) as T
  if (data instanceof Map) return new Map(redactStrings([...(data as Map<unknown, unknown>)], redact)) as T
  if (Object.getPrototypeOf(data) !== Object.prototype) return data
  return Object.fromEntries(redactStrings(Object.entries(data), redact)) as T
}
