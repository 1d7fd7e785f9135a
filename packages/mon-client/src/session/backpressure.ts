import type { Connection } from '@cephwire/messenger'

/** High-water mark of a send buffer. It is low, because a request cannot be taken out of that buffer when its call ends. */
const HIGH_WATER_MARK_BYTES = 1024 * 1024

/** Returns a promise that resolves when the send buffer has drained, or undefined if there is no backpressure. */
export function drain(connection: Connection | undefined): Promise<void> | undefined {
  if (connection?.state !== 'ready' || connection.bufferedBytes <= HIGH_WATER_MARK_BYTES) return undefined
  return connection.flushed().catch(() => undefined)
}
