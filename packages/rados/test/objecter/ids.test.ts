import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { describeWith } from '@cephwire/testing/needs'
import { expect } from 'chai'
import { useFixture } from '../support/fixture.js'
import type * as RadosModule from '@cephwire/rados'

describeWith('Two installed copies of the package', ['symbolic links'], () => {
  const { open, stored } = useFixture()
  let directory: string

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'cephwire-copies-'))
    await symlink(new URL('../../../../node_modules', import.meta.url), join(directory, 'node_modules'))
  })
  after(() => rm(directory, { recursive: true }))

  async function loadCopy(name: string): Promise<typeof RadosModule> {
    await cp(new URL('../../src', import.meta.url), join(directory, name), { recursive: true })
    return (await import(pathToFileURL(join(directory, name, 'index.ts')).href)) as typeof RadosModule
  }

  it('two installed copies of the package on one MonClient use distinct tids, so no write is dropped as a duplicate', async () => {
    const { mon } = (await open()).rados
    for (const name of ['first', 'second']) {
      const rados = await (await loadCopy(name)).connect({ mon })
      await (await rados.openPool('data')).writeFull('a', name).finally(() => rados.close())
      expect(await stored('a')).to.equal(name)
    }
  })
})
