import { expect } from 'chai'
import { snapContextOf } from '../src/snap-context.js'
import { realm } from './support/scripted.js'

describe('snapContextOf()', () => {
  it('a snap context has the snapshots of former parents, and of ancestors only since the move, newest first', () => {
    const realms = [
      realm({ seq: 6n, mySnaps: [4n], priorParentSnaps: [2n], parentSince: 6n }),
      realm({ seq: 7n, mySnaps: [3n, 7n], parentSince: 1n }),
      realm({ seq: 10n, mySnaps: [5n, 6n, 10n] })
    ]
    expect(snapContextOf(realms)).to.deep.equal({ seq: 10n, snaps: [10n, 7n, 6n, 4n, 2n] })
  })
})
