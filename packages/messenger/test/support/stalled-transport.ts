import type { Transport } from '@cephwire/messenger'

export interface Stalled {
  readonly transport: Transport
  /** Blocks all subsequent writes. */
  stall(): void
  /** Number of bytes in writes that are currently blocked. */
  readonly pending: number
  /** Total number of bytes written since the stall began. */
  readonly handedOver: number
}

/** Wraps a transport to simulate a peer that stops reading. Stalled writes block until the transport is destroyed. */
export function stallable(transport: Transport): Stalled {
  let stalled = false
  let pending = 0
  let handedOver = 0
  const waiting: ((error: Error) => void)[] = []
  return {
    stall: () => void (stalled = true),
    get pending() {
      return pending
    },
    get handedOver() {
      return handedOver
    },
    transport: {
      remote: transport.remote,
      chunks: transport.chunks,
      write(bytes) {
        if (!stalled) return transport.write(bytes)
        pending += bytes.length
        handedOver += bytes.length
        return new Promise((_resolve, reject) => waiting.push(reject))
      },
      destroy(cause) {
        pending = 0
        for (const reject of waiting.splice(0)) reject(new Error('The transport was destroyed'))
        transport.destroy(cause)
      }
    }
  }
}
