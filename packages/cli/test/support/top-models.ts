import type { ClusterModel } from '@cephwire/observe'

const FSID = '4180c1ff-6a1d-46f0-9360-a2e085628383'
/** The fixed time of the test models: 2026-11-22T12:00:00Z. */
const NOON = Date.UTC(2026, 10, 22, 12)

/** A cluster model in the state before any update from the monitors. */
export const EMPTY_MODEL: ClusterModel = {
  now: NOON,
  utcOffset: 0,
  fsid: FSID,
  release: 'reef',
  session: { state: 'hunting', since: NOON - 12_000, cause: 'connection reset', previousMonitor: undefined },
  health: undefined,
  monitors: [
    {
      name: 'a',
      addr: 'v2:10.0.0.1:3300/0',
      inQuorum: false,
      state: undefined,
      replyTime: undefined,
      unreachable: undefined
    }
  ],
  mgr: undefined,
  osds: undefined,
  usage: undefined,
  usageError: undefined,
  log: []
}
