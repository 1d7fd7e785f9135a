import { expect } from 'chai'
import { compareHObjects, FIRST_HOBJECT } from '@cephwire/messages/internal/osd-ops'
import type { HObject } from '@cephwire/messages/internal/osd-ops'

describe('compareHObjects()', () => {
  const object = (oid: string, hash: number, more: Partial<HObject> = {}): HObject => {
    return { ...FIRST_HOBJECT, pool: 1n, oid, hash, ...more }
  }

  it('compareHObjects() sorts by bit-reversed hash, then by namespace and name', () => {
    const sorted = [
      FIRST_HOBJECT,
      object('z', 0),
      object('y', 2),
      object('a', 1),
      object('b', 1),
      object('a', 1, { nspace: 'n' }),
      object('a', 3),
      object('', 0, { pool: 2n }),
      object('', 0, { max: true })
    ]
    for (const [i, a] of sorted.entries()) {
      for (const [j, b] of sorted.entries())
        expect(Math.sign(compareHObjects(a, b)), `${i} ${j}`).to.equal(Math.sign(i - j))
    }
  })
})
