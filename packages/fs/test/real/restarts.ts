import { sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import type { FileHandle } from '@cephwire/fs'
import type { Testbed } from './support/testbed.js'

const RESTARTS = sized(1, 20)
const LARGE_BYTES = 2 ** 39

export function describeRestarts(testbed: Testbed): void {
  describe('restarts of the MDS', () => {
    it(`open files that are busy, quiet, large or removed survive ${RESTARTS} kills without an error, a recovery or a changed attribute`, async function () {
      this.timeout(RESTARTS * 120_000)
      const { first } = testbed
      const { fs, dir } = await testbed.begin({ timeout: 100_000 })
      async function create(name: string, position = 0): Promise<FileHandle> {
        const handle = await fs.open(`${dir}/${name}`, 'w+')
        await handle.write(name, position)
        await handle.utimes(1000, 2000)
        return handle
      }
      const [busy, quiet, removed] = [await create('busy'), await create('quiet'), await create('removed')]
      const large = await create('large', LARGE_BYTES)
      await fs.writeFile(`${dir}/read`, 'read')
      const read = await fs.open(`${dir}/read`)
      for (const name of ['removed', 'read']) await fs.unlink(`${dir}/${name}`)
      const attributes = (): Promise<unknown> =>
        Promise.all([quiet, large, removed, read].map(handle => handle.stat({ bigint: true })))
      const before = await attributes()

      let written = 'busy'
      async function writeUntil(done: AbortSignal): Promise<void> {
        while (!done.aborted) {
          const line = `${written.length}\n`
          await busy.write(line, written.length)
          written += line
        }
      }

      for (let restart = 1; restart <= RESTARTS; restart++) {
        const done = new AbortController()
        await Promise.all([writeUntil(done.signal), first.failOver().finally(() => done.abort())])
        // The files also stay untouched through two restarts in a row.
        if (restart % 2 === 0) expect(await attributes()).to.deep.equal(before)
        const counters = (await first.admin(0, 'perf dump')) as { mds_cache: { recovery_started: number } }
        expect(counters.mds_cache.recovery_started, `the files recovered at restart ${restart}`).to.equal(0)
      }

      expect(await attributes()).to.deep.equal(before)
      expect(await (await testbed.connect()).readFile(`${dir}/busy`, 'utf8')).to.equal(written)
      await removed.write('!', 7)
      expect([await removed.readFile('utf8'), await read.readFile('utf8')]).to.deep.equal(['removed!', 'read'])
    })
  })
}
