import { readFileSync } from 'node:fs'
import { fromHex } from '@cephwire/codec'

/** Reads the test vector test/vectors/NAME.hex. */
export function vector(name: string): Uint8Array {
  return fromHex(readFileSync(new URL(`vectors/${name}.hex`, import.meta.url), 'utf8'))
}
