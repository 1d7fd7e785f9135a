import { expect } from 'chai'
import { setHandleAttrs } from '../../src/sftp/attributes.js'
import type { FileHandle } from '../../src/file-handle.js'

describe('setHandleAttrs()', () => {
  it('an SFTP chown that repeats a foreign group does not send it, since another session may have set setgid meanwhile', async () => {
    const sent: number[][] = []
    const handle = {
      stat: () => Promise.resolve({ uid: 5, gid: 0, mode: 0o100755 }),
      chown: (...owner: number[]) => Promise.resolve(sent.push(owner))
    } as unknown as FileHandle
    for (const gid of [0, 7])
      await setHandleAttrs(
        handle,
        { uid: 5, gid: 6, groups: [7] },
        { owner: [5, gid], size: undefined, mode: undefined, times: undefined }
      )
    expect(sent.map(([, gid]) => gid)).to.deep.equal([2 ** 32 - 1, 7])
  })
})
