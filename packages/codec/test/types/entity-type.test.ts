import { expect } from 'chai'
import { EntityType, entityTypeName, parseEntityType } from '@cephwire/codec'

describe('EntityType', () => {
  it('EntityType matches the values of CEPH_ENTITY_TYPE_*', () => {
    expect(EntityType).to.deep.equal({ Mon: 1, Mds: 2, Osd: 4, Client: 8, Mgr: 16, Auth: 32 })
  })

  it('entityTypeName() and parseEntityType() round-trip every entity type', () => {
    for (const type of Object.values(EntityType)) expect(parseEntityType(entityTypeName(type))).to.equal(type)
    expect(entityTypeName(EntityType.Mgr)).to.equal('mgr')
  })

  it('entityTypeName() returns unknown(N) and parseEntityType() undefined for an unknown type', () => {
    expect(entityTypeName(3)).to.equal('unknown(3)')
    for (const word of ['', 'Mon', 'toString', 'unknown']) expect(parseEntityType(word)).to.equal(undefined)
  })
})
