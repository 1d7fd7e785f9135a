import { readFileSync } from 'node:fs'
import { fromHex } from '@cephwire/codec'

export function readText(name: string): string {
  return readFileSync(new URL(`../vectors/${name}`, import.meta.url), 'utf8')
}

export function readVector(name: string): Uint8Array {
  return fromHex(readText(`${name}.hex`))
}

/** Ceph releases from which the test vectors were captured. */
export const releases = ['16.2.15', '18.2.7', '20.2.4'] as const

/** Valid Pacific monmap on which the mutation tests are based. */
export const monmapV9 = readVector('v9-16.2.15')
