import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import type { MapDiagnostics } from '@cephwire/mon-client'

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
