import { errnoName } from '@cephwire/codec'
import { createTracer, loggedChannel } from '@cephwire/internal'
import { mdsStateName } from '@cephwire/maps'
import { MdsOp } from '@cephwire/messages/internal/mds'
import type { Tracer } from '@cephwire/internal'
import type { MdsMap } from '@cephwire/maps'

/** Context of the tracing channel `ceph:fs:op`. Only `result` contains file data. */
export interface CephFsOpTrace {
  /** The `CephFs` client that made the call. */
  readonly client: object
  /** Name of the method, such as `readFile` or `handle.write`. */
  readonly operation: string
  /** Path as the caller passed it. For a FileHandle, a Dir or a stream, the path that was opened. */
  readonly path: string | undefined
  /** Second path of a call such as `rename()`. */
  readonly dest: string | undefined
  /** Result of the call, set by `diagnostics_channel` on success. */
  readonly result?: unknown
  /** Error of the call, set by `diagnostics_channel` on failure. */
  readonly error?: unknown
}

export const traceOp: Tracer<CephFsOpTrace> = createTracer<CephFsOpTrace>(
  'ceph:fs:op',
  ({ operation, path = '' }) => `fs ${operation} ${path}`
)

/** Message of the channel `ceph:fs:request`: a request was sent to an MDS, or that MDS has replied. */
interface MdsRequestDiagnostics {
  /** Name of the daemon, without `mds.`. */
  readonly mds: string
  readonly tid: bigint
  /** One of CEPH_MDS_OP_*. */
  readonly op: number
  /** Result code of the reply; undefined before it. */
  readonly result: number | undefined
  /** Whether the reply is final. An unsafe reply precedes the journaling of a change. Undefined before the reply. */
  readonly safe: boolean | undefined
}

const requestChannel = loggedChannel('ceph:fs:request', ({ mds, tid, op, result, safe }: MdsRequestDiagnostics) => {
  const name = Object.entries(MdsOp).find(([, code]) => code === op)?.[0] ?? op
  const event = result === undefined ? 'sent' : `reply ${result < 0 ? errnoName(result) : 'ok'}`
  return `mds.${mds} tid ${tid} ${name}: ${event}${safe === false ? ' (unsafe)' : ''}`
})

const mdsMapChannel = loggedChannel('ceph:fs:mdsmap', (map: MdsMap) => {
  const ranks = Array.from(map.in, rank => {
    const daemon = map.mdsInfo.get(map.up.get(rank) ?? -1n)
    return `rank ${rank} ${daemon === undefined ? 'has no MDS' : `is mds.${daemon.name} (${mdsStateName(daemon.state)})`}`
  })
  return `mdsmap ${map.epoch} of file system ${map.fsName}: ${ranks.join(', ')}`
})

export function publishRequest(mds: string, tid: bigint, op: number, result?: number, safe?: boolean): void {
  if (requestChannel.hasSubscribers)
    requestChannel.publish({ mds, tid, op, result, safe } satisfies MdsRequestDiagnostics)
}

export function publishMdsMap(map: MdsMap): void {
  mdsMapChannel.publish(map)
}
