/*
  A cephx key in base64 is recognizable by its header             src/auth/Crypto.cc, CryptoKey::encode
    u16 type (1 aes, 2 aes256k), utime created, u16 length (16, 32)          16 characters

  The patterns need no more than the header, so they also match a key that was truncated.
*/
const ENCODED_KEY = /A(?:Q[A-D][A-Za-z\d+/]{10}[BRhx]|g[A-D][A-Za-z\d+/]{10}[CSiy])AA/
/**
 * Pattern for a base64 cephx key with a corrupt header. It recognizes the key by its type prefix, its length and its
 * base64 padding.
 */
const DAMAGED_KEY = /A[Qg][A-D][A-Za-z\d+/]{35,56}(?==)/
/** Pattern for a cephx key that is base64-encoded twice, as in a Kubernetes secret. */
const TWICE_ENCODED_KEY = /Q(?:VF|Wd)[B-E][A-Za-z\d+/]{48}/
/** Pattern for a base64-encoded keyring: `[client.` followed by enough text to hold a key. */
const ENCODED_KEYRING = /W2NsaWVudC[4-7][A-Za-z\d+/]{20}/

const ANY_KEY = new RegExp(
  `(?:${[ENCODED_KEY, DAMAGED_KEY, TWICE_ENCODED_KEY, ENCODED_KEYRING].map(({ source }) => source).join('|')})[A-Za-z\\d+/]*={0,2}`,
  'g'
)

/**
 * Minimum length of a string that can contain a recognizable cephx key: the length of the key's header in base64.
 * Shorter strings, such as most command and option names, are not searched.
 */
const MIN_KEY_LENGTH = 16

/** Returns whether a text contains a cephx key in base64, whole or truncated. */
export function containsKey(text: string): boolean {
  return text.search(ANY_KEY) >= 0
}

/**
 * Replaces each cephx key in a string with `(a key, hidden)`. Call this function before truncating or line-wrapping the
 * string.
 */
export function redactKeys(text: string): string {
  return text.length < MIN_KEY_LENGTH ? text : text.replace(ANY_KEY, '(a key, hidden)')
}
