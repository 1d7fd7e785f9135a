/*
  Per-OSD records of an OSDMap               src/osd/OSDMap.cc, src/osd/OSDMap.h
*/
import { CephFeature, haveFeature, utimeCodec } from '@cephwire/codec'
import { withOwnJson } from '@cephwire/codec/internal'
import { convert, like, since, struct, u32, u64 } from '@cephwire/codec/struct'
import type { Value, WireType } from '@cephwire/codec/struct'

/** A read-only vector indexed by OSD id. A plain array also satisfies this interface. */
export interface OsdVector<T> extends Iterable<T> {
  readonly length: number
  /** Returns the element for an OSD id, or undefined beyond the length. As in an array, -1 is the last element. */
  at(osd: number): T | undefined
}

/** Epochs of an OSD's state transitions (`osd_info_t`). An epoch is 0 if the transition never happened. */
export interface OsdInfo {
  /** First epoch of the last interval that ended with a clean shutdown. */
  readonly lastCleanBegin: number
  readonly lastCleanEnd: number
  /** Epoch in which the OSD was last marked up. */
  readonly upFrom: number
  /** Latest epoch through which the OSD is known to have been up. */
  readonly upThru: number
  /** Epoch in which the OSD was last marked down. */
  readonly downAt: number
  /** Epoch in which the OSD was last marked lost. */
  readonly lostAt: number
}

/**
 * Codec for `osd_info_t`: u8 version 1, then the epochs. Hand-written for speed, since a large osdmap holds tens of
 * thousands.
 */
export const osdInfoCodec: WireType<OsdInfo, OsdInfo> = {
  encode(w, info) {
    w.u8(1).u32(info.lastCleanBegin).u32(info.lastCleanEnd)
    w.u32(info.upFrom).u32(info.upThru).u32(info.downAt).u32(info.lostAt)
  },
  decode(r) {
    const version = r.u8()
    if (version !== 1) r.fail(`osd_info_t of version ${version}, expected 1`)
    const lastCleanBegin = r.u32()
    const lastCleanEnd = r.u32()
    return { lastCleanBegin, lastCleanEnd, upFrom: r.u32(), upThru: r.u32(), downAt: r.u32(), lostAt: r.u32() }
  },
  json: info => info,
  min: 25,
  zero: Object.freeze({ lastCleanBegin: 0, lastCleanEnd: 0, upFrom: 0, upThru: 0, downAt: 0, lostAt: 0 })
}

/** Wire type of a probability, encoded as a u32 fraction of 2³². */
const probability = like(
  convert(
    u32,
    value => value / 2 ** 32,
    share => Math.min(0xffffffff, Math.floor(share * 2 ** 32))
  ),
  { json: share => share }
)

/** Codec for `osd_xinfo_t`. Encodes struct_v 3 for peers before Octopus. */
export const osdXinfoCodec = withOwnJson(
  struct(
    {
      v: 4,
      compat: 1,
      vFor: features => (haveFeature(features, CephFeature.SERVER_OCTOPUS) ? { structV: 4 } : { structV: 3, newest: 3 })
    },
    {
      /** Time at which the OSD was last marked down. */
      downStamp: utimeCodec,
      /** Probability, from 0 to 1, that the OSD was only laggy when it was reported down. */
      laggyProbability: probability,
      /** Average time in seconds that the OSD takes to recover from being laggy. */
      laggyInterval: u32,
      /** Feature bits that the OSD advertised at boot; 0 if unknown. */
      features: since(2, u64),
      /** Weight before the OSD was automatically marked out, from 0 to 0x10000; 0 if not applicable. */
      oldWeight: since(3, u32),
      lastPurgedSnapsScrub: since(4, utimeCodec),
      /** Epoch in which the OSD was confirmed dead; 0 if never. */
      deadEpoch: since(4, u32)
    }
  )
)
export type OsdXinfo = Value<typeof osdXinfoCodec>
