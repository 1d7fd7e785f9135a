import { Readable } from 'node:stream'
import { Errno } from '@cephwire/codec'
import { MdsOp } from '@cephwire/messages/internal/mds'
import { RadosError } from '@cephwire/rados'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { importTar } from '../../src/tar/import.js'
import { file, mapOf, useScenes } from '../support/scripted.js'
import { archiveOf } from '../support/tar.js'
import type { CephFs } from '../../src/cephfs.js'

describe('Client', () => {
  const createScene = useScenes()

  it('after a cluster reset, paths and open files fail with ESTALE', async () => {
    const { fs, client, osds } = await createScene()
    const handle = await fs.open('/file', 'r+')
    await client.follow(Readable.from([{ map: mapOf(1), reset: true }]))
    expect(await rejection(handle.write('x'))).to.include({ code: 'ESTALE' })
    expect(await rejection(fs.stat('/file'))).to.include({ code: 'ESTALE' })
    expect(osds.ops).to.deep.equal([])
  })

  const copies: Record<string, (fs: CephFs) => Promise<void>> = {
    'cp()': fs => fs.cp('/file', '/dir/old'),
    'importTar()': fs => importTar(fs, Readable.from([archiveOf({ name: 'new', data: 'data' })]), '/dir')
  }
  for (const [method, copy] of Object.entries(copies)) {
    it(`the error of ${method} names an incomplete file that could not be removed`, async () => {
      const { fs, mds, osds } = await createScene()
      osds.refusal = new RadosError(Errno.EPERM, { pool: 'data', oid: '' })
      mds.override = ({ op, path }) => {
        if (op === MdsOp.Unlink) return { result: -Errno.EIO }
        if (op === MdsOp.Rename) return { result: -Errno.EPERM }
        return path.path.endsWith('old') ? { inode: file({ ino: 0x300n }) } : undefined
      }
      expect(await rejection(copy(fs))).to.match(
        /incomplete files that may be left: \/dir\/(new|\.cephwire-\w+\.partial)$/
      )
    })
  }
})
