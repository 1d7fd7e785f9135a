import { ConfigError } from '../errors.js'

/** Describes where the client's secret key comes from. The object never contains the key itself. */
export type KeySource =
  /**
   * A key that was passed as a string. Only `loadCredentials()` can read the key, and it needs the original `KeySource`
   * object, not a copy.
   */
  | { readonly kind: 'key' }
  | { readonly kind: 'keyfile'; readonly path: string }
  /** A keyring search path. The first file that can be opened is used. */
  | { readonly kind: 'keyring'; readonly paths: readonly string[] }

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
