import { createTracer } from '@cephwire/internal'
import type { Tracer } from '@cephwire/internal'

/** Context of the tracing channel `ceph:rados:op`. Only `result` contains data, xattrs or omap keys. */
export interface RadosOpTrace {
  /** The `Rados` client that issued the operation. */
  readonly client: object
  /** Name of the method, such as `read`, `setXattr` or `writeOp`. */
  readonly operation: string
  /** Name of the pool. */
  readonly pool: string
  readonly namespace: string
  /** Object name; empty for an operation on a PG or on the whole pool. */
  readonly oid: string
  /** Payload of the request in bytes. */
  readonly bytesSent: number
  /** Payload of the reply in bytes; 0 until the operation has succeeded. */
  bytesReceived: number
  /** Result of the operation, set by `diagnostics_channel` on success. */
  readonly result?: unknown
  /** Error of the operation, set by `diagnostics_channel` on failure. */
  readonly error?: unknown
}

export const traceOp: Tracer<RadosOpTrace> = createTracer<RadosOpTrace>('ceph:rados:op')
