import type { SnapRealmInfo } from '@cephwire/messages/mds'
import type { SnapContext } from '@cephwire/rados'

/** Returns the snapshots that a write must preserve, from the realms of the file up to the root. */
export function snapContextOf(realms: readonly SnapRealmInfo[]): SnapContext {
  const snaps = new Set<bigint>()
  let seq = 0n
  /** Snapshots of a realm apply only from the time on at which the realms below it became its descendants. */
  let since = 0n
  for (const realm of realms) {
    for (const id of [...realm.mySnaps, ...realm.priorParentSnaps]) if (id >= since) snaps.add(id)
    if (realm.seq > seq) seq = realm.seq
    if (realm.parentSince > since) since = realm.parentSince
  }
  return { seq, snaps: [...snaps].sort((a, b) => Number(b - a)) }
}
