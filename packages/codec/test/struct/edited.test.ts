import { decode, encode, fromHex } from '@cephwire/codec'
import { list, onlySince, sameAs, since, struct, u8 } from '@cephwire/codec/struct'
import { expect } from 'chai'

describe('an edited struct of an older version', () => {
  const fields = { files: u8, soft: since(2, u8, sameAs('files')), tags: since(2, list(u8)), owner: onlySince(3, u8) }
  const quota = struct({ v: 3, compat: 1 }, fields)
  const bytes = fromHex('01 01 01000000 07')
  const old = decode(quota, bytes)

  it('a copy of a struct that sets a field of a later version is encoded with that field', () => {
    for (const change of [{ soft: 1 }, { tags: [1] }, { owner: 0 }, { files: 8, soft: 7 }]) {
      expect(decode(quota, encode(quota, { ...old, ...change }))).to.deep.include(change)
    }
  })

  it('a copy of a struct keeps its version while the later fields equal their defaults', () => {
    expect(encode(quota, { ...old, tags: [] })).to.deep.equal(bytes)
    expect(encode(quota, { ...old, files: 8, soft: 8 })).to.deep.equal(fromHex('01 01 01000000 08'))
  })

  it('a field that the version for the peer lacks too is left out', () => {
    const forOldPeer = struct({ v: 3, compat: 1, vFor: () => ({ structV: 2 }) }, fields)
    expect(encode(forOldPeer, { ...old, owner: 1 })).to.deep.equal(bytes)
  })
})
