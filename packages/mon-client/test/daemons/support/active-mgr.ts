import { CEPH_FEATURES_ALL, decode, encode } from '@cephwire/codec'
import { mgrMapCodec } from '@cephwire/maps'
import type { EntityAddr } from '@cephwire/codec'
import type { TestCluster } from '@cephwire/test-monitor'

/** Publishes a mgrmap in which the manager at `addr` is active. With an undefined address, no manager is active. */
export function setActiveMgr({ state: { mgrmap } }: TestCluster, addr: EntityAddr | undefined, gid: bigint): void {
  const epoch = mgrmap.epoch + 1
  const map = decode(mgrMapCodec, mgrmap.bytes)
  const active = { activeGid: gid, activeName: `m${gid}`, activeMgrFeatures: CEPH_FEATURES_ALL }
  const activeAddrs = addr === undefined ? [] : [addr]
  mgrmap.set(encode(mgrMapCodec, { ...map, ...active, epoch, activeAddrs, available: addr !== undefined }), epoch)
}
