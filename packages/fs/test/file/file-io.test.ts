import { MdsOp } from '@cephwire/messages/internal/mds'
import { expect } from 'chai'
import { dataOf } from '../../src/file/file-io.js'
import { file, useScenes } from '../support/scripted.js'

describe('sparse reads', () => {
  it('a sparse read omits aligned blocks of zeros, and keeps the zeros beside data', () => {
    const block = 65_536
    const data = Buffer.alloc(4 * block)
    data[0] = data[3 * block] = 1
    const parts = dataOf({ offset: 10, length: data.length, extents: [{ offset: 10, data }], isShort: false })
    expect(Array.from(parts, part => [part.offset, part.data.length])).to.deep.equal([
      [10, block - 10],
      [3 * block, block]
    ])
  })
})

describe('writes to a file with capabilities', () => {
  const createScene = useScenes()

  it('concurrent writes wait until one removal of the capabilities is in the journal, and keep their order', async () => {
    const scene = await createScene()
    const { mds, osds } = scene
    const inode = file({ xattrs: new Map([['security.capability', Uint8Array.of(1)]]) })
    mds.override = ({ op }) =>
      op === MdsOp.Open || op === MdsOp.Rmxattr ? { inode, safe: op === MdsOp.Open } : undefined
    const handle = await scene.fs.open('/file', 'r+')
    const writes = ['1', '2', '3'].map(text => handle.write(text, 0))
    await scene.settle()
    const removals = mds.requests.filter(({ op }) => op === MdsOp.Rmxattr)
    expect({ removals: removals.length, writes: osds.ops.length }).to.deep.equal({ removals: 1, writes: 0 })
    mds.reply({}, removals[0])
    await Promise.all(writes)
    expect(osds.ops.map(({ data }) => String(data))).to.deep.equal(['1', '2', '3'])
  })
})
