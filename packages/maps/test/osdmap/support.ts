import { readFileSync } from 'node:fs'
import { CephFeature, crc32c, encode, fromHex } from '@cephwire/codec'
import { applyIncremental, decodeOsdMap, decodeOsdMapIncremental, osdMapCodec } from '@cephwire/maps'
import { expect } from 'chai'
import type { Features } from '@cephwire/codec'
import type { OsdMap, OsdMapIncremental } from '@cephwire/maps'

/** Ceph releases from which the test vectors were captured. */
export const releases = ['16.2.15', '18.2.7', '20.2.4'] as const

export function readText(name: string): string {
  return readFileSync(new URL(`vectors/${name}`, import.meta.url), 'utf8')
}

/** Returns the encoded osdmap that corresponds to dump-RELEASE.json. */
export const dumpBytes = (release: string): Uint8Array => fromHex(readText(`dump-${release}.hex`))

export interface Chain {
  /** Encoded full osdmap of epoch 1. */
  readonly base: Uint8Array
  /** Encoded incrementals for epochs 2, 3 and so on. */
  readonly incs: readonly Uint8Array[]
}

/**
 * Reads a cluster's first osdmap and the incrementals that follow, in which OSDs boot, pools are created and flags are
 * set.
 */
export function readChain(release: string): Chain {
  const [base, ...incs] = readText(`chain-${release}.hex`).trim().split('\n').map(fromHex)
  return { base: base!, incs }
}

/** Applies an incremental, and asserts that the CRC of the result equals the monitor's full_crc. */
export function nextMap(map: OsdMap, inc: OsdMapIncremental): OsdMap {
  const next = applyIncremental(map, inc)
  // Reef's incrementals omit SERVER_REEF from encode_features, although its full maps use the newer client section.
  const isOfReef = inc.encoding?.clientV === 9
  const features = inc.encodeFeatures | (isOfReef ? CephFeature.SERVER_REEF : 0n)
  const { crc } = decodeOsdMap(encode(osdMapCodec, next, features))
  expect(crc, `full_crc of epoch ${inc.epoch}`).to.equal(inc.fullCrc)
  return next
}

/** Returns the recorded osdmap of an epoch, and the incremental to the next epoch. */
export function chainAt(release: string, epoch: number): { readonly map: OsdMap; readonly inc: OsdMapIncremental } {
  const { base, incs } = readChain(release)
  const decoded = incs.map(bytes => decodeOsdMapIncremental(bytes))
  const map = decoded.slice(0, epoch - 1).reduce((map, inc) => applyIncremental(map, inc), decodeOsdMap(base))
  return { map, inc: decoded[epoch - 1]! }
}

const HEADER_BYTES = 6
const CRC_BYTES = 4

/** Returns a copy of an encoded osdmap or incremental with its CRC recomputed. */
export function withCrc(given: Uint8Array): Uint8Array {
  const bytes = Uint8Array.from(given)
  const view = new DataView(bytes.buffer)
  const endOf = (at: number): number => at + HEADER_BYTES + view.getUint32(at + 2, true)
  const crcAt = endOf(endOf(HEADER_BYTES))
  const front = crc32c(0xffffffff, bytes.subarray(0, crcAt))
  view.setUint32(crcAt, crc32c(front, bytes.subarray(crcAt + CRC_BYTES)), true)
  return bytes
}

/** An osdmap and incrementals as a monitor encoded them for one peer. */
export interface Sent {
  /** Feature bits of the peer. */
  readonly features: Features
  readonly map: Uint8Array
  readonly incs: readonly Uint8Array[]
}

/** Reads the same osdmap and incrementals as encoded for four peers: current, pre-Nautilus, pre-Luminous and Hammer. */
export function readPeers(release: string): Sent[] {
  const lines = readText(`peers-${release}.hex`).trim().split('\n')
  return lines.map(line => {
    const [features, map, ...incs] = line.split(' ')
    return { features: BigInt(`0x${features!}`), map: fromHex(map!), incs: incs.map(fromHex) }
  })
}
