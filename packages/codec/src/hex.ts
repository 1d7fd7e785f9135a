import { CodecError } from './errors.js'

/**
 * Parses hex digits into bytes. Whitespace is ignored, and `#` starts a comment that runs to the end of the line.
 *
 * @throws CodecError on any other character, or an odd number of digits.
 */
export function fromHex(text: string): Uint8Array {
  const digits = text.replace(/#.*$/gm, '').replace(/\s+/g, '')
  if (!/^(?:[0-9a-fA-F]{2})*$/.test(digits))
    throw new CodecError('Invalid hex: expected pairs of digits and # comments')
  return Uint8Array.from(digits.match(/../g) ?? [], pair => Number.parseInt(pair, 16))
}

/** Formats bytes as lowercase hex, two digits per byte. */
export function toHex(bytes: Uint8Array): string {
  return Array.from(bytes, byte => byte.toString(16).padStart(2, '0')).join('')
}
