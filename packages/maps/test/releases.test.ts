import { cephReleaseName } from '@cephwire/maps'
import { parseCephRelease } from '@cephwire/maps/internal'
import { expect } from 'chai'

describe('cephReleaseName()', () => {
  it('cephReleaseName() returns the name for a release number', () => {
    const names = ['argonaut', 'pacific', 'reef', 'tentacle', 'umbrella', 'vampire']
    expect([1, 16, 18, 20, 21, 22].map(cephReleaseName)).to.deep.equal(names)
  })

  it('cephReleaseName() returns "unknown" for an unassigned number, like Ceph', () => {
    expect([0, 23, 255].map(cephReleaseName)).to.deep.equal(['unknown', 'unknown', 'unknown'])
  })
})

describe('parseCephRelease()', () => {
  it('parseCephRelease() returns the number for a release name, or undefined', () => {
    expect(['pacific', 'tentacle', 'unknown', 'zebra'].map(parseCephRelease)).to.deep.equal([
      16,
      20,
      undefined,
      undefined
    ])
  })
})
