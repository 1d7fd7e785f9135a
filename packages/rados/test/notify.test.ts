import { encode } from '@cephwire/codec'
import { notifyResult } from '@cephwire/messages/osd-ops'
import { expect } from 'chai'
import { notify } from '../src/notify.js'
import { MOVED } from '../src/op.js'
import { WatchOpcode } from '../src/watch.js'
import type { TakeEvent } from '../src/objecter.js'
import type { ObjectLine } from '../src/watch.js'

describe('notify()', () => {
  it('notifies again when the OSD has moved on right behind its answer, also without a limit', async () => {
    let take: TakeEvent | undefined
    let runs = 0
    const line: ObjectLine = {
      place: { pool: 'data', oid: 'a' },
      hold: () => () => undefined,
      listen(taker) {
        take = taker
        return { cookie: 1n, stop: () => undefined }
      },
      run(_steps, _options, { link } = {}) {
        if (++runs === 1) queueMicrotask(() => link!.abort(MOVED))
        else take!({ opcode: WatchOpcode.NotifyComplete } as never, encode(notifyResult, { replies: [], missed: [] }))
        return Promise.resolve({ bytesReceived: 0, version: 1n, outputs: [] })
      }
    }
    const result = await notify(line, 'hello', { timeout: 0 })
    expect(result).to.deep.equal({ replies: [], timedOut: [] })
    expect(runs).to.equal(2)
  })
})
