import { readSync } from 'node:fs'
import { ConfigError } from '../errors.js'

/** Describes where the client's secret key comes from. The object never contains the key itself. */
export type KeySource =
  /**
   * A key that was passed as a string. Only `loadCredentials()` can read the key, and it needs the original `KeySource`
   * object, not a copy.
   */
  | { readonly kind: 'key' }
  | { readonly kind: 'keyfile'; readonly path: string }
  /**
   * A keyring search path. The first file that can be opened is used. `fallback` is a `key` or `keyfile` from a source of lower
   * precedence, which Ceph would prefer. It is used if there is no keyring, or no key for the entity in it.
   */
  | { readonly kind: 'keyring'; readonly paths: readonly string[]; readonly fallback?: KeySource }

/**
 * Inline keys, stored outside their `KeySource` because `util.inspect()` can show non-enumerable properties and
 * getters.
 */
const inlineKeys = new WeakMap<KeySource, string>()

/** Returns a `KeySource` for a key that was passed as a string. */
export function inlineKey(key: string): KeySource {
  const source = { kind: 'key' } as const
  inlineKeys.set(source, key)
  return source
}

/**
 * Returns the key that was passed to {@link inlineKey}.
 *
 * @throws ConfigError if `source` is a copy of the original object
 */
export function readInlineKey(source: KeySource): string {
  const key = inlineKeys.get(source)
  if (key !== undefined) return key
  throw new ConfigError('A copy of keySource has no key: pass the object that resolveConfig() returned', {
    option: 'keySource'
  })
}

let stdinKey: string | undefined

/** Returns the key on standard input, for `--keyfile -`. It is read once, up to 1024 bytes as in Ceph. */
export function keyFromStdin(): string {
  if (stdinKey !== undefined) return stdinKey
  const bytes = Buffer.alloc(1024)
  let length = 0
  try {
    for (let read = 1; read > 0 && length < bytes.length; length += read)
      read = readSync(0, bytes, length, bytes.length - length, null)
    stdinKey = bytes.toString('latin1', 0, length)
    return stdinKey
  } catch (cause) {
    throw new ConfigError('Cannot read the key from standard input', { option: 'keyfile', cause })
  } finally {
    bytes.fill(0)
  }
}
