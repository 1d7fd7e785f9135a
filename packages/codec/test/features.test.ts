import { expect } from 'chai'
import { CEPH_FEATURES_ALL, CephFeature, featureNames, haveFeature } from '@cephwire/codec'

const bit = (n: number): bigint => 1n << BigInt(n)

describe('features', () => {
  describe('haveFeature()', () => {
    it('haveFeature() also requires bit 57 for a feature that reuses a retired bit (incarnation 2)', () => {
      expect(haveFeature(bit(21), CephFeature.SERVER_LUMINOUS)).to.equal(false)
      expect(haveFeature(bit(21) | bit(57), CephFeature.SERVER_LUMINOUS)).to.equal(true)
    })

    it('haveFeature() also requires bits 57 and 28 for a feature that reuses a twice-retired bit (incarnation 3)', () => {
      expect(haveFeature(bit(2), CephFeature.SERVER_NAUTILUS)).to.equal(false)
      expect(haveFeature(bit(2) | bit(57), CephFeature.SERVER_NAUTILUS)).to.equal(false)
      expect(haveFeature(bit(2) | bit(28), CephFeature.SERVER_NAUTILUS)).to.equal(false)
      expect(haveFeature(bit(2) | bit(28) | bit(57), CephFeature.SERVER_NAUTILUS)).to.equal(true)
    })

    it('haveFeature() requires only the feature bit for a feature that does not reuse a retired bit', () => {
      expect(haveFeature(bit(59), CephFeature.MSG_ADDR2)).to.equal(true)
      expect(haveFeature(~bit(59), CephFeature.MSG_ADDR2)).to.equal(false)
    })
  })

  describe('CEPH_FEATURES_ALL', () => {
    /** Feature bits that real monitors of these releases advertise. */
    const advertised = { pacific: 0x3f01cfbdfffdffffn, reef: 0x3f01cfbffffdffffn }
    for (const [release, features] of Object.entries(advertised)) {
      it(`CEPH_FEATURES_ALL includes every feature that a ${release} monitor advertises`, () => {
        expect((features & ~CEPH_FEATURES_ALL).toString(16)).to.equal('0')
      })
    }

    it('CEPH_FEATURES_ALL includes the features that monitors require, including CRUSH_MSR', () => {
      expect(haveFeature(CEPH_FEATURES_ALL, 0xc01020002040000n | bit(38) | bit(57))).to.equal(true)
    })

    it('CEPH_FEATURES_ALL excludes reserved bits, daemon-only features and unsupported releases', () => {
      expect(CEPH_FEATURES_ALL & (bit(62) | bit(63))).to.equal(0n)
      expect(featureNames(0x3f17fffffffdffffn & ~CEPH_FEATURES_ALL)).to.deep.equal(['bit 44', 'bit 45'])
      for (const name of ['OS_PERF_STAT_NS', 'SERVER_VAMPIRE'] as const) {
        expect(haveFeature(CEPH_FEATURES_ALL, CephFeature[name])).to.equal(false)
      }
    })
  })

  describe('featureNames()', () => {
    it('featureNames() lists every name if several features share one bit', () => {
      expect(featureNames(bit(59))).to.deep.equal(['FS_BTIME', 'FS_CHANGE_ATTR', 'MSG_ADDR2'])
      expect(featureNames(0n)).to.deep.equal([])
    })

    it('featureNames() omits a feature that reuses a retired bit if its incarnation bits are not set', () => {
      expect(featureNames(bit(2))).to.deep.equal(['bit 2'])
      expect(featureNames(bit(2) | bit(28) | bit(57))).to.include('SERVER_NAUTILUS')
    })

    it('featureNames() lists an unnamed bit as "bit N"', () => {
      expect(featureNames(bit(62) | bit(0))).to.deep.equal(['UID', 'bit 62'])
    })
  })
})
