/** `large-osdmap.mts FSID CRUSH OUTPUT`: writes the first osdmap of the cluster of tools/testing/ceph/large.ts. */
import { randomUUID } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import {
  CEPH_FEATURES_ALL,
  decode,
  encode,
  formatPgId,
  parseEntityAddr,
  parseEntityAddrvec,
  utimeFromMillis
} from '@cephwire/codec'
import {
  createOsdMap,
  createPgPool,
  crushMapCodec,
  OSD_IN,
  osdMapCodec,
  OsdMapFlag,
  osdMapPgToOsds,
  OsdState,
  PoolFlag,
  PoolType
} from '@cephwire/maps'
import { encodingFeatures } from '@cephwire/maps/internal'
import { osdInfoCodec, osdXinfoCodec } from '@cephwire/maps/internal/cli'
import type { EntityAddrvec } from '@cephwire/codec'
import type { PgPool } from '@cephwire/maps'

const PACIFIC = 16
const RJENKINS = 2

const [fsid, crushFile, output] = process.argv.slice(2) as [string, string, string]
const crushBytes = readFileSync(crushFile)
const crush = decode(crushMapCodec, crushBytes)
const osds = crush.maxDevices - 1

const range = <T,>(length: number, each: (i: number) => T): T[] => Array.from({ length }, (_, i) => each(i))
/** Returns a per-OSD vector. osd.0 does not exist yet. */
const perOsd = <T,>(blank: T, each: (osd: number) => T): T[] => [blank, ...range(osds, i => each(i + 1))]
const ipOf = (network: number, i: number): string => `127.${network}.${i >> 7}.${1 + (i & 127)}`
const addrs = (network: number): EntityAddrvec[] =>
  perOsd([], osd => parseEntityAddrvec(`[v2:${ipOf(network, osd)}:1/${osd},v1:${ipOf(network, osd)}:2/${osd}]`))

/** Returns a pool with about 50 replicas or shards on each OSD, within the monitors' limit of PGs. */
function pool(size: number, fields: Partial<PgPool>): PgPool {
  const pgNum = Math.min(65_536, 2 ** Math.round(Math.log2((50 * osds) / size)))
  return createPgPool({
    size,
    minSize: size - 1,
    pgNum,
    objectHash: RJENKINS,
    flags: PoolFlag.HASHPSPOOL,
    lastChange: 1,
    ...fields
  })
}

const replicated = pool(3, { type: PoolType.Replicated, crushRule: 0 })
const erasure = pool(11, { type: PoolType.Erasure, crushRule: 1, erasureCodeProfile: 'wide', stripeWidth: 32_768 })
const tomorrow = utimeFromMillis(Date.now() + 86_400_000)
const map = createOsdMap({
  fsid,
  flags: OsdMapFlag.NODOWN | OsdMapFlag.NOOUT,
  crush: crushBytes,
  poolMax: 2,
  pools: new Map([
    [1n, replicated],
    [2n, erasure]
  ]),
  poolNames: new Map([
    [1n, 'replicated'],
    [2n, 'erasure']
  ]),
  erasureCodeProfiles: new Map([['wide', new Map(Object.entries({ k: '8', m: '3', plugin: 'jerasure' }))]]),
  osdState: perOsd(0, () => OsdState.EXISTS | OsdState.UP),
  osdWeight: perOsd(0, () => OSD_IN),
  osdUuid: range(osds + 1, () => randomUUID()),
  osdInfo: perOsd(osdInfoCodec.zero, () => ({ ...osdInfoCodec.zero, upFrom: 1, upThru: 1 })),
  osdXinfo: perOsd(osdXinfoCodec.zero, () => ({ ...osdXinfoCodec.zero, features: CEPH_FEATURES_ALL })),
  clientAddrs: addrs(1),
  clusterAddrs: addrs(2),
  hbBackAddrs: addrs(3),
  hbFrontAddrs: addrs(4),
  blocklist: new Map(range(osds / 2, i => [parseEntityAddr(`${ipOf(9, i)}:0/${i + 1}`), tomorrow]))
})

/** Returns evenly spread PGs of the replicated pool, with their OSDs. */
const somePgs = (count: number): (readonly [id: string, osds: readonly number[]])[] =>
  range(count, i => {
    const pg = { pool: 1n, seed: Math.floor((i * replicated.pgNum) / count) }
    return [formatPgId(pg), osdMapPgToOsds(map, pg).raw]
  })

/** The monitor drops an upmap that breaks the CRUSH rule, so each stays on its host. */
const neighbourOf = (osd: number): number =>
  crush.buckets.find(bucket => bucket?.items.includes(osd))!.items.find(item => item !== osd)!

// For each epoch, the monitor spends time in proportion to upmaps times OSDs.
const upmaps = Math.min(osds, 100_000 / osds)
const first = {
  ...map,
  pgTemp: new Map(somePgs(2 * osds).map(([id, raw]) => [id, raw.toReversed()])),
  pgUpmapItems: new Map(somePgs(upmaps).map(([id, raw]) => [id, [{ from: raw[1]!, to: neighbourOf(raw[1]!) }]])),
  // The monitor would try for ever to create the PGs, unless their rules are missing from its first epoch.
  crush: encode(crushMapCodec, { ...crush, rules: [], ruleNameMap: new Map() })
}
writeFileSync(output, encode(osdMapCodec, first, encodingFeatures(PACIFIC)))
