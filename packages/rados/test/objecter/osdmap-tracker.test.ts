import { createOsdMap } from '@cephwire/maps'
import { expect } from 'chai'
import { OSDMapTracker } from '../../src/objecter/osdmap-tracker.js'
import { RadosClosedError } from '@cephwire/rados'
import type { MonClient } from '@cephwire/mon-client'

const mapOf = (epoch: number): { readonly map: ReturnType<typeof createOsdMap> } => {
  return { map: createOsdMap({ fsid: '00112233-4455-6677-8899-aabbccddeeff', epoch }) }
}

describe('OSDMapTracker', () => {
  it('OSDMapTracker resubscribes after an undecodable osdmap, and reports that epochs were skipped', async () => {
    let requests = 0
    async function* osdmap(): AsyncGenerator<ReturnType<typeof mapOf>> {
      yield mapOf(requests === 0 ? 1 : 4)
      if (requests++ === 0) throw new Error('unreadable')
      await new Promise(() => undefined)
    }
    const seen: unknown[] = []
    const tracker = new OSDMapTracker({ state: 'have_session', watch: { osdmap } } as unknown as MonClient, {
      onMap: ({ epoch }, skipped) => seen.push([epoch, skipped]),
      onError: error => seen.push((error as Error).message),
      onClose: () => seen.push('ended')
    })
    expect((await tracker.waitForEpoch(3)).epoch).to.equal(4)
    expect(seen).to.deep.equal([[1, false], 'unreadable', [4, true]])
    const waiting = tracker.waitForEpoch(5).catch((error: unknown) => error)
    void tracker.close()
    expect(await waiting).to.be.instanceOf(RadosClosedError)
    expect(await tracker.waitForEpoch(5).catch((error: unknown) => error)).to.be.instanceOf(RadosClosedError)
  })
})
