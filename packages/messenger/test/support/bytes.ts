import type { ErrorContext, MessengerLimits } from '@cephwire/messenger'
import { defaultMessengerLimits } from '@cephwire/messenger'
import { IS_FULL_SIZE } from '@cephwire/testing/sweep'

export const context: ErrorContext = { peer: 'v2:10.0.0.1:3300/0', phase: 'TESTING' }

export const limits: MessengerLimits = defaultMessengerLimits

export function concat(...pieces: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(Buffer.concat(pieces))
}

/**
 * Stride of the exhaustive bit and byte tests. A stride of 7 flips at least one bit per byte and rotates through all
 * bit positions.
 */
export const STEP = IS_FULL_SIZE ? 1 : 7

/** Returns a copy of the bytes with one bit flipped. */
export function flipBit(bytes: Uint8Array, bit: number): Uint8Array {
  const flipped = Uint8Array.from(bytes)
  flipped[bit >> 3]! ^= 1 << (bit & 7)
  return flipped
}

export const ascii = (text: string): Uint8Array => new TextEncoder().encode(text)

/** Returns `length` bytes of a pattern in which adjacent bytes differ. */
export const pattern = (length: number, start = 0): Uint8Array =>
  Uint8Array.from({ length }, (_, i) => (i * 7 + start) & 0xff)

/** Returns non-repeating bytes, so that a misplaced range is detected. `length` must be a multiple of four. */
export function scattered(length: number): Uint8Array {
  return new Uint8Array(Uint32Array.from({ length: length / 4 }, (_, i) => Math.imul(i + 1, 0x9e3779b1)).buffer)
}
