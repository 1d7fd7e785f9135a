import { CEPH_FEATURES_ALL, CephFeature } from '@cephwire/codec'

const nautilusBit = 1n << 2n

/** Peer features that select each legacy MDSMap encoding, keyed by test vector name. */
export const peers = {
  'before-nautilus': CEPH_FEATURES_ALL & ~nautilusBit,
  'without-mdsenc': CEPH_FEATURES_ALL & ~CephFeature.MDSENC,
  'without-pgid64': CEPH_FEATURES_ALL & ~CephFeature.MDSENC & ~CephFeature.PGID64
} as const

/** Features of a pre-Nautilus peer that supports only legacy addresses. */
export const beforeMsgAddr2 = peers['before-nautilus'] & ~CephFeature.MSG_ADDR2
