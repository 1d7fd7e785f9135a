import { runTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rejection } from './test-client.js'
import type { TestMonitorReady } from '@cephwire/test-monitor'

describe('runTestMonitor()', () => {
  let parent: string
  beforeEach(async () => (parent = await mkdtemp(join(tmpdir(), 'cephwire-'))))
  afterEach(() => rm(parent, { recursive: true, force: true }))

  it('prints one line when it is ready, runs until the signal and leaves nothing behind', async () => {
    const dir = join(parent, 'made', 'nested')
    const end = new AbortController()
    const lines: string[] = []
    let ready = (): void => undefined
    const isReady = new Promise<void>(resolve => (ready = resolve))
    const print = (line: string): void => {
      lines.push(line)
      ready()
    }
    const running = runTestMonitor({ dir, monitors: 3, signal: end.signal, print })
    await isReady
    const said = JSON.parse(lines[0]!) as TestMonitorReady
    expect(said).to.include({ auth: 'cephx', conf: join(dir, 'ceph.conf'), keyring: join(dir, 'keyring') })
    expect(said).to.deep.include({ monitors: ['a', 'b', 'c'] })
    expect(said.note).to.include('test monitor')
    expect(await readFile(said.conf, 'utf8')).to.include(`mon_host = ${said.mon_host}`)
    end.abort()
    expect(await rejection(running)).to.equal(end.signal.reason)
    expect(lines).to.have.length(1)
    expect(await readdir(parent)).to.deep.equal([])
    const port = Number(/v2:127\.0\.0\.1:(\d+)/.exec(said.mon_host)![1])
    expect(await rejection(once(connect({ host: '127.0.0.1', port }), 'connect'))).to.include({ code: 'ECONNREFUSED' })
  })

  it('leaves what others have put into its directory', async () => {
    const end = new AbortController()
    const dir = join(parent, 'made')
    const running = runTestMonitor({
      dir,
      signal: end.signal,
      print: () => void writeFile(join(dir, 'theirs'), 'x').then(() => end.abort())
    })
    expect(await rejection(running)).to.equal(end.signal.reason)
    expect(await readdir(dir)).to.deep.equal(['theirs'])
  })

  it('leaves the files of a second test monitor that was started in the same directory', async () => {
    const dir = join(parent, 'shared')
    const start = async (): Promise<() => Promise<unknown>> => {
      const end = new AbortController()
      let ended: Promise<unknown>
      await new Promise(print => {
        ended = rejection(runTestMonitor({ dir, signal: end.signal, print }))
      })
      return () => {
        end.abort()
        return ended
      }
    }
    const [stopFirst, stopSecond] = [await start(), await start()]
    await stopFirst()
    const left = await readdir(dir).catch(() => [])
    await stopSecond()
    expect(left).to.have.members(['ceph.conf', 'keyring'])
    expect(await readdir(dir)).to.deep.equal([])
  })

  it('does not touch a ceph.conf or a keyring that it has not written', async () => {
    const signal = AbortSignal.abort()
    const print = (): void => undefined
    for (const name of ['ceph.conf', 'keyring']) {
      const dir = await mkdtemp(join(parent, 'theirs-'))
      await writeFile(join(dir, name), '[global]\n')
      const link = join(parent, `to-${name}`)
      await symlink(dir, link)
      const error = await rejection(runTestMonitor({ dir: link, signal, print }))
      expect(error).to.include({ code: 'ERR_CEPH_TEST_MONITOR' })
      expect(error.message).to.include(join(dir, name))
      expect(await readFile(join(dir, name), 'utf8')).to.equal('[global]\n')
    }
    // What is left of one that was killed.
    await writeFile(join(parent, 'ceph.conf'), '# A test monitor of @cephwire/test-monitor: not a real cluster\n')
    expect(await rejection(runTestMonitor({ dir: parent, signal, print }))).to.equal(signal.reason)
  })

  it('SV-15: does not touch the directory of a real cluster', async () => {
    const signal = AbortSignal.abort()
    const print = (): void => undefined
    expect(await rejection(runTestMonitor({ dir: '/etc/ceph', signal, print }))).to.include({
      code: 'ERR_CEPH_TEST_MONITOR'
    })
  })
})
