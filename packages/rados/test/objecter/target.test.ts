import { CRUSH_ITEM_NONE, OSDMapFlag, PoolFlag, PoolType } from '@cephwire/maps'
import { OsdFlag } from '@cephwire/messages/osd-ops'
import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { calcTarget } from '../../src/objecter/target.js'
import type { OSDMap } from '@cephwire/maps'
import type { TargetSpec, Target } from '../../src/objecter/target.js'

const [EXISTS, UP] = [1, 3]

describe('calcTarget()', () => {
  /** An osdmap with three OSDs, and a pool whose single PG is upmapped to osd.1 and osd.2. */
  let map: OSDMap
  let pool: bigint

  before(async () => {
    const cluster = await createTestMonitor()
    const { osdmap } = cluster.state
    osdmap.addPool('data', { size: 2, pgNum: 1 })
    pool = [...osdmap.map.poolNames.keys()].at(-1)!
    const osds = { maxOsd: 3, osdState: [UP, UP, UP], osdWeight: [0x10000, 0x10000, 0x10000] }
    map = { ...osdmap.map, ...osds, pgUpmap: new Map([[`${pool}.0`, [1, 2]]]) }
    await cluster.destroy()
  })

  const spec = (more: Partial<TargetSpec> = {}): TargetSpec => ({
    locator: { pool, key: '', nspace: '', hash: -1n },
    oid: 'a',
    writes: true,
    freesSpace: false,
    ...more
  })
  const withPool = (flags: bigint): OSDMap => ({
    ...map,
    pools: new Map([[pool, { ...map.pools.get(pool)!, flags }]])
  })

  it("calcTarget() returns the primary of the object's PG", () => {
    expect(calcTarget(map, spec())).to.include({ osd: 1, shard: -1, epoch: map.epoch })
  })

  it('calcTarget() skips a non-primary shard when the primary OSD holds two shards in an optimized EC pool', () => {
    const coded = { type: PoolType.Erasure, size: 4, flags: PoolFlag.EC_OPTIMIZATIONS, nonprimaryShards: new Set([1]) }
    const pools = new Map([[pool, { ...map.pools.get(pool)!, ...coded }]])
    // Shards 0, 2, 3 and 1.
    const pgTemp = new Map([[`${pool}.0`, [CRUSH_ITEM_NONE, 1, 2, 1]]])
    expect(calcTarget({ ...map, pools, pgTemp, pgUpmap: new Map() }, spec())).to.include({ osd: 1, shard: 2 })
  })

  it('the PG interval key changes with the acting set and with last_force_op_resend, but not with the epoch', () => {
    const interval = (map: OSDMap): string => (calcTarget(map, spec()) as { readonly interval: string }).interval
    const others = { ...map, pgUpmap: new Map([[`${pool}.0`, [1, 0]]]) }
    const split = { ...map, pools: new Map([[pool, { ...map.pools.get(pool)!, lastForceOpResend: 5 }]]) }
    expect(new Set([map, others, split].map(interval)).size).to.equal(3)
    expect(interval({ ...map, epoch: 100 })).to.equal(interval(map))
  })

  it('the PG interval key changes with size, min_size, pg_num_pending, stretch settings, flags and the up set', () => {
    const interval = (map: OSDMap): string => (calcTarget(map, spec()) as { readonly interval: string }).interval
    const { flags } = map.pools.get(pool)!
    const peeringCrush = { bucketCount: 2, bucketTarget: 1, bucketBarrier: 8, mandatoryMember: CRUSH_ITEM_NONE }
    const changes = [
      {},
      { minSize: 7 },
      { size: 3 },
      { pgNumPending: 9 },
      { flags: flags | PoolFlag.EC_OPTIMIZATIONS },
      { peeringCrush },
      { peeringCrush: { ...peeringCrush, mandatoryMember: -3 } }
    ]
    const changed = changes.map(change => ({
      ...map,
      pools: new Map([[pool, { ...map.pools.get(pool)!, minSize: 1, ...change }]])
    }))
    const unordered = { ...changed[0]!, flags: map.flags ^ OSDMapFlag.SORTBITWISE }
    expect(new Set([...changed, unordered].map(interval)).size).to.equal(changes.length + 1)
    const moved = { ...map, pgUpmap: new Map([[`${pool}.0`, [1, 0]]]), pgTemp: new Map([[`${pool}.0`, [1, 2]]]) }
    expect(interval(moved)).to.not.equal(interval(map))
  })

  it('calcTarget() maps the hash of a listing cursor to an existing PG after a PG merge', () => {
    const found = calcTarget(map, spec({ locator: { pool, key: '', nspace: '', hash: 0x8000_0007n } })) as Target
    expect(found.pg.seed).to.equal(0)
    expect(found.hash).to.equal(0x8000_0007)
  })

  it('the PG interval key changes for writes but not for reads when the pool becomes full', () => {
    const full = withPool(PoolFlag.FULL)
    const intervals = (more: Partial<TargetSpec>): number =>
      new Set([map, full].map(map => (calcTarget(map, spec(more)) as { readonly interval: string }).interval)).size
    expect([intervals({ freesSpace: true }), intervals({ writes: false })]).to.deep.equal([2, 1])
  })

  it('calcTarget() redirects to the read or write cache tier, except with IGNORE_OVERLAY or for a PG op', () => {
    const tiers = { readTier: 7n, writeTier: 8n }
    const pools = [
      [pool, { ...map.pools.get(pool)!, ...tiers }],
      [7n, map.pools.get(pool)!],
      [8n, map.pools.get(pool)!]
    ] as const
    const pgUpmap = new Map([pool, 7n, 8n].map(id => [`${id}.0`, [1, 2]]))
    const tiered = { ...map, pools: new Map(pools), pgUpmap }
    const poolOf = (more: Partial<TargetSpec>): bigint => (calcTarget(tiered, spec(more)) as Target).locator.pool
    expect([poolOf({ writes: false }), poolOf({})]).to.deep.equal([7n, 8n])
    const flags = OsdFlag.IgnoreOverlay
    expect(poolOf({ flags })).to.equal(pool)
    expect(poolOf({ locator: { pool, key: '', nspace: '', hash: 0n } })).to.equal(pool)
  })

  it('calcTarget() names the OSDs that are down when the PG has no primary', () => {
    const down = { ...map, osdState: [UP, EXISTS, EXISTS] }
    expect(calcTarget(down, spec())).to.deep.include({
      reason: 'no-primary',
      hint: `PG ${pool}.0 has no primary: osd.1, osd.2 are down`
    })
  })

  it('calcTarget() blocks writes to a full pool, but not removals, reads or keepalives', () => {
    const full = withPool(PoolFlag.FULL_QUOTA)
    expect(calcTarget(full, spec())).to.include({ reason: 'pool-full', hint: 'pool data is full' })
    for (const more of [{ freesSpace: true }, { writes: false }, { isKeepalive: true }]) {
      expect(calcTarget(full, spec(more))).to.include({ osd: 1 })
    }
  })

  it('the timeout cause omits CRUSH_ITEM_NONE from the OSDs of an erasure-coded PG with a missing shard', () => {
    const pools = new Map([[pool, { ...map.pools.get(pool)!, type: PoolType.Erasure, size: 3 }]])
    const pgTemp = new Map([[`${pool}.0`, [1, CRUSH_ITEM_NONE, 2]]])
    const paused = { ...map, pools, pgTemp, flags: OSDMapFlag.PAUSEWR }
    expect(calcTarget(paused, spec())).to.deep.include({ reason: 'paused', osds: [1, 2] })
  })

  it('calcTarget() blocks writes under pausewr, but not reads or keepalives', () => {
    const paused = { ...map, flags: OSDMapFlag.PAUSEWR }
    expect(calcTarget(paused, spec())).to.include({ reason: 'paused' })
    for (const more of [{ writes: false }, { isKeepalive: true }]) {
      expect(calcTarget(paused, spec(more))).to.include({ osd: 1 })
    }
  })

  it('calcTarget() returns undefined for a pool that is not in the osdmap', () => {
    const locator = { pool: 99n, key: '', nspace: '', hash: -1n }
    expect(calcTarget(map, spec({ locator }))).to.equal(undefined)
  })
})
