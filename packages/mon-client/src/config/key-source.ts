import { ConfigError } from '../errors.js'

/** The location of the client's key. It never contains the key. */
export type KeySource =
  /** The key was given as text. Only `loadCredentials()` can read it, from this very object. */
  | { readonly kind: 'key' }
  | { readonly kind: 'keyfile'; readonly path: string }
  /** The first file that opens is the keyring. */
  | { readonly kind: 'keyring'; readonly paths: readonly string[] }

/** Keys are kept outside their sources, because `util.inspect()` can show non-enumerable properties and getters. */
const inlineKeys = new WeakMap<KeySource, string>()

/** Returns the source of a key that was given as text. */
export function inlineKey(key: string): KeySource {
  const source = { kind: 'key' } as const
  inlineKeys.set(source, key)
  return source
}

/**
 * Returns the text that was given to {@link inlineKey}.
 *
 * @throws ConfigError for a copy of the source
 */
export function readInlineKey(source: KeySource): string {
  const key = inlineKeys.get(source)
  if (key !== undefined) return key
  throw new ConfigError('A copy of keySource has no key: pass the object that resolveConfig() returned', {
    option: 'keySource'
  })
}
