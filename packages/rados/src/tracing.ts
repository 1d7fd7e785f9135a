import { createTracer } from '@cephwire/internal'
import type { Tracer } from '@cephwire/internal'

/** Context of the tracing channel `ceph:rados:op`. Only `result` contains data, xattrs or omap keys. */
export interface RadosOpTrace {
  /** The `Rados` that `connect()` has returned. */
  readonly client: object
  /** Name of the method, such as `read`, `setXattr` or `writeOp`. */
  readonly operation: string
  /** Name of the pool. */
  readonly pool: string
  readonly namespace: string
  /** Empty for an operation on a PG or on the whole pool. */
  readonly oid: string
  /** Payload of the request in bytes. */
  readonly bytesSent: number
  /** Payload of the reply in bytes; 0 until the operation has succeeded. */
  bytesReceived: number
  /** Set by Node when the operation has succeeded. */
  readonly result?: unknown
  /** Set by Node when the operation has failed. */
  readonly error?: unknown
}

export const traceOp: Tracer<RadosOpTrace> = createTracer<RadosOpTrace>('ceph:rados:op')
