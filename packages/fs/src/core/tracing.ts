import { createTracer } from '@cephwire/internal'
import type { Tracer } from '@cephwire/internal'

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

export const traceOp: Tracer<CephFsOpTrace> = createTracer<CephFsOpTrace>('ceph:fs:op')
