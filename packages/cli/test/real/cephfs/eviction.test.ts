/*
  Commands whose process is stopped until the MDS evicts them. That takes minutes, so only `test:full` runs these tests.
*/
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { run } from '@cephwire/cli'
import { until } from '@cephwire/testing/async'
import { describeWithCeph, releasesUnderTest } from '@cephwire/testing/ceph'
import { IS_FULL_SIZE } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { fakeIo } from '../../support/io.js'
import { programs, sharedCluster } from './fixture.js'
import type { ChildProcessWithoutNullStreams } from 'node:child_process'
import type { Cluster } from '@cephwire/testing/ceph'

const main = fileURLToPath(new URL('../../../src/main.ts', import.meta.url))
/** More than a command has in flight. */
const CONTENT = randomBytes(48 * 2 ** 20)

for (const release of IS_FULL_SIZE ? releasesUnderTest() : []) {
  describeWithCeph(`an evicted command (${release})`, { release, programs, needs: ['POSIX'] }, function () {
    this.timeout(600_000)
    let cluster: Cluster
    let sessions: () => Promise<unknown>
    let child: ChildProcessWithoutNullStreams

    before(async () => ({ cluster, sessions } = await sharedCluster(release)))
    afterEach(async () => {
      child.kill('SIGKILL')
      await cephfs('rm -r /evicted')
    })

    async function cephfs(line: string, stdin?: Buffer): Promise<Buffer> {
      const io = fakeIo(stdin && { stdin })
      expect(await run(['-c', cluster.conf, 'cephfs', ...line.split(' ')], io), io.stderr.text()).to.equal(0)
      return io.stdout.bytes()
    }

    /** Starts a command as `child`, and resolves to its exit code and its stderr. */
    async function start(line: string): Promise<{ code: unknown; stderr: string }> {
      const node = ['--conditions=@cephwire/source', '--import', '@cephwire/tools/typescript']
      child = spawn(process.execPath, [...node, main, '-c', cluster.conf, 'cephfs', ...line.split(' ')])
      // A command that fails does not read the rest of its input.
      child.stdin.on('error', () => undefined)
      const [stderr] = await Promise.all([text(child.stderr), once(child, 'close')])
      return { code: child.exitCode, stderr }
    }

    /** Stops `child` until it is evicted. That must happen `seconds` after its last renewal, which comes every 20 s. */
    async function stopUntilEvicted(seconds: number, meanwhile?: () => Promise<unknown>): Promise<void> {
      const [{ id }] = (await sessions()) as [{ id: number }]
      child.kill('SIGSTOP')
      const stoppedAt = performance.now()
      const isGone = async (): Promise<boolean> =>
        !((await sessions()) as { id: number }[]).some(each => each.id === id)
      await Promise.all([meanwhile?.(), until('the eviction', isGone, { timeout: 400_000, interval: 500 })])
      expect((performance.now() - stoppedAt) / 1000).to.be.within(seconds - 21, seconds + 20)
      child.kill('SIGCONT')
    }

    it('an upload whose file another client needs is evicted after 60 s, fails, and can be repeated', async () => {
      await cephfs('mkdir /evicted')
      const ended = start('put - /evicted/file')
      await new Promise(resolve => child.stdin.write(CONTENT.subarray(0, CONTENT.length / 2), resolve))
      await stopUntilEvicted(60, () => cephfs('ls -l /evicted'))
      child.stdin.end(CONTENT.subarray(CONTENT.length / 2))
      const { code, stderr } = await ended
      expect(code, stderr).to.be.above(0)
      expect(stderr).to.match(/evicted|blocklisted/)

      await cephfs('put - /evicted/file', CONTENT)
      expect((await cephfs('cat /evicted/file')).equals(CONTENT)).to.equal(true)
    })

    it('a download is evicted after five minutes, fails, and can be repeated', async () => {
      await cephfs('mkdir /evicted')
      await cephfs('put - /evicted/file', CONTENT)
      const ended = start('cat /evicted/file')
      await once(child.stdout, 'readable')
      await stopUntilEvicted(300)
      child.stdout.resume()
      const { code, stderr } = await ended
      expect(code, stderr).to.be.above(0)
      expect(stderr).to.match(/evicted|blocklisted/)

      expect((await cephfs('cat /evicted/file')).equals(CONTENT)).to.equal(true)
    })
  })
}
