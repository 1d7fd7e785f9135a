import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { MapDiagnostics } from '@cephwire/mon-client'

/** Waits until `condition` holds, without advancing any clock. */
export async function until(condition: () => boolean): Promise<void> {
  while (!condition()) await nextTurn()
}

/** Resolves when a client receives its next mgrmap. */
export function nextMgrMap(): Promise<void> {
  return new Promise(resolve => {
    const heard = (message: unknown): void => {
      if ((message as MapDiagnostics).name !== 'mgrmap') return
      unsubscribe('ceph:mon:map', heard)
      resolve()
    }
    subscribe('ceph:mon:map', heard)
  })
}
