import { MdsOp } from '@cephwire/messages/mds'
import { expect } from 'chai'
import { directory, errorOf, useScenes } from './support/scripted.js'
import type { FileHandle } from '../src/index.js'
import type { Scene } from './support/scripted.js'

describe('quotas', () => {
  const start = useScenes()

  /** Opens a file of 4 bytes below a quota of 100 bytes, whose usage the MDS reports as `usage.rbytes`. */
  async function open(usage: { rbytes: bigint }): Promise<{ scene: Scene; handle: FileHandle }> {
    const scene = await start()
    const quota = { maxBytes: 100n, maxFiles: 0n }
    scene.mds.override = ({ op, path }) =>
      op === MdsOp.Getattr && path.ino === 1n ? { inode: directory({ quota, ...usage }) } : undefined
    return { scene, handle: await scene.fs.open('/file', 'r+') }
  }

  it('bytes that the statistics do not show yet count against the quota, and are not counted twice later', async () => {
    const usage = { rbytes: 4n }
    const { scene, handle } = await open(usage)
    await handle.write('x'.repeat(60), 4)
    await scene.settle(5000)
    expect(await errorOf(handle.write('x'.repeat(37), 64))).to.include({ code: 'EDQUOT', mayHaveExecuted: false })
    usage.rbytes = 64n
    await scene.settle(5000)
    await handle.write('x'.repeat(36), 64)
    expect(scene.osds.ops).to.have.length(2)
  })

  it('a file over its quota is still overwritten and shortened', async () => {
    const { handle } = await open({ rbytes: 1000n })
    await handle.write('data', 0)
    await handle.truncate(2)
    expect(await errorOf(handle.truncate(5))).to.include({ code: 'EDQUOT' })
  })

  it('a write beyond the maximum file size is EFBIG', async () => {
    const { handle } = await open({ rbytes: 0n })
    expect(await errorOf(handle.write('x', 2 ** 40))).to.include({ code: 'EFBIG' })
  })
})
