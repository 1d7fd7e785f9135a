import type { ClusterModel, PoolInfo } from '@cephwire/observe'

const now = Date.UTC(2026, 10, 22, 12)
const quiet = { readBytes: 0, writeBytes: 0, reads: 0, writes: 0 }

export const pool: PoolInfo = { name: 'rbd', id: 4, pgs: 32, quotaBytes: 0, quotaObjects: 0, fullness: undefined }

/** Model of a cluster with one health warning, two monitors and one pool. */
export const model: ClusterModel = {
  now,
  utcOffset: 0,
  fsid: '4180c1ff-6a1d-46f0-9360-a2e085628383',
  release: '18.2.7 reef',
  session: {
    state: 'have_session',
    monitor: 'a',
    addr: 'v2:10.0.0.1:3300/0',
    since: now - 60_000,
    previousMonitor: undefined
  },
  health: {
    at: now - 1000,
    status: 'HEALTH_WARN',
    checks: [
      { code: 'MON_DOWN', severity: 'HEALTH_WARN', message: '1/2 mons down', detail: ['mon.b is down'], muted: false }
    ]
  },
  monitors: [
    { name: 'a', addr: 'v2:10.0.0.1:3300/0', inQuorum: true, state: 'leader', replyTime: 0.4, unreachable: undefined },
    {
      name: 'b',
      addr: 'v2:10.0.0.2:3300/0',
      inQuorum: false,
      state: undefined,
      replyTime: undefined,
      unreachable: { since: now - 5000, reason: 'connection refused' }
    }
  ],
  mgr: { active: 'x', available: true, standbys: ['y'], since: now - 3_600_000 },
  osds: { epoch: 7, total: 3, up: 3, in: 3, states: [], flags: [], down: [], pools: [pool] },
  usage: {
    at: now,
    pgs: 65,
    states: [
      ['active+clean', 57],
      ['active+undersized+degraded', 8]
    ],
    objects: 400,
    data: 26_214_400,
    used: 40_370_176,
    allocated: 40_000_000,
    avail: 764_936_192,
    total: 805_306_368,
    client: { ...quiet, writeBytes: 3_355_443, writes: 51 },
    recovery: { degraded: 105, degradedTotal: 546, misplaced: 0, misplacedTotal: 0, unfound: 0, bytes: 0, objects: 0 },
    pools: [
      {
        name: 'rbd',
        id: 4,
        pgs: 32,
        stored: 13,
        objects: 200,
        used: 26,
        usedRatio: 0.25,
        avail: 99,
        quota: undefined,
        io: undefined,
        ioTotals: { readBytes: 70, writeBytes: 90, reads: 7, writes: 9 }
      }
    ],
    progress: []
  },
  usageError: undefined,
  log: [{ at: now - 5000, who: 'mon.a', priority: '[WRN]', message: 'Health check failed: 1/2 mons down (MON_DOWN)' }]
}
