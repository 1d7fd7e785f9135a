import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AuthMethodRejectedError, ConfigError, connect, MonTimeoutError } from '@cephwire/mon-client'
import { inheritOptions } from '@cephwire/mon-client/internal'
import { createTestCluster } from '@cephwire/test-monitor'
import { rejection, until } from '@cephwire/testing/async'
import { setEnvironment } from '@cephwire/testing/environment'
import { itWith } from '@cephwire/testing/needs'
import { expect } from 'chai'
import { temporaryDirectory } from '../real-tools.ts'
import type { MonClient, MonClientOptions } from '@cephwire/mon-client'
import type { TestCluster } from '@cephwire/test-monitor'

describe('The settings of a client after its process has changed', () => {
  const temporary = temporaryDirectory()
  const workingDirectory = process.cwd()
  const clients: MonClient[] = []
  const name = 'client.reader'
  let cluster: TestCluster
  let home: string
  let tests = 0
  let restoreEnvironment: () => void

  async function open(options: MonClientOptions): Promise<MonClient> {
    const client = await connect(options)
    clients.push(client)
    return client
  }
  const writeKey = (): void => {
    const { keyText } = cluster.addEntity(name, { caps: { mon: 'allow r' }, key: cluster.state.auth.generateKey() })
    writeFileSync(join(home, 'keyring'), `[${name}]\nkey = ${keyText}\n[client.admin]\nkey = ${cluster.adminKey}\n`)
  }
  const dropSessions = (): void => {
    for (const connection of cluster.monitors.flatMap(({ connections }) => [...connections])) connection.drop()
  }

  beforeEach(async () => {
    cluster = await createTestCluster({ monitors: 3 })
    home = temporary(`home${tests++}`)
    mkdirSync(home)
    writeFileSync(join(home, 'my.conf'), `[global]\nmon_host = ${cluster.monHost}\nkeyring = keyring\n`)
    writeKey()
    process.chdir(home)
    restoreEnvironment = setEnvironment({ CEPH_ARGS: undefined })
  })
  afterEach(async () => {
    restoreEnvironment()
    process.chdir(workingDirectory)
    await Promise.all(clients.splice(0).map(client => client.destroy()))
    await cluster.destroy()
  })

  it('a derived client keeps the user that CEPH_ARGS has chosen, after the variable is removed', async () => {
    setEnvironment({ CEPH_ARGS: `--name ${name}` })
    const client = await open({ conf: 'my.conf' })
    setEnvironment({ CEPH_ARGS: undefined })
    expect((await open(inheritOptions(client))).config.entity.name).to.equal(name)
  })

  itWith(
    'a relative keyring path with .. after a symbolic link names the same file as for the system',
    ['POSIX'],
    async () => {
      for (const directory of ['target', 'elsewhere']) mkdirSync(directory)
      symlinkSync('../target', 'elsewhere/link')
      await open({ conf: 'my.conf', name, keyring: 'elsewhere/link/../keyring' })
    }
  )

  itWith(
    'the search for a keyring skips a relative path if the working directory has been removed',
    ['POSIX'],
    async () => {
      mkdirSync('gone')
      process.chdir('gone')
      rmSync(join(home, 'gone'), { recursive: true })
      await open({ conf: join(home, 'my.conf'), name, keyring: `keyring,${join(home, 'keyring')}` })
    }
  )

  it('a derived client ignores a CEPH_ARGS that was set later, and follows an option that it is given', async () => {
    const client = await open({ conf: 'my.conf', name })
    setEnvironment({ CEPH_ARGS: '--keyring /nonexistent' })
    expect((await open(inheritOptions(client, { name: 'client.admin' }))).config.entity.name).to.equal('client.admin')
  })

  it('a derived client connects from another working directory, also after ceph.conf is removed', async () => {
    const client = await open({ conf: 'my.conf', name })
    const [confFile, keyring] = ['my.conf', 'keyring'].map(file => join(process.cwd(), file))
    process.chdir(workingDirectory)
    rmSync(confFile!)
    const { config } = await open(inheritOptions(client))
    expect(config).to.deep.include({ confFile, keySource: { kind: 'keyring', paths: [keyring] } })
  })

  it("a derived client finds a monitor of its parent's monmap when the configured one is gone", async () => {
    const first = cluster.monitors[0]!
    const client = await open({ conf: 'my.conf', monHost: `v2:127.0.0.1:${first.addrs[0]!.port}` })
    first.faults.set({ refuseConnections: true })
    expect((await open(inheritOptions(client))).session!.monitor).not.to.equal(first.name)
  })

  it('a rotated key is read from the first working directory', async () => {
    const client = await open({ conf: 'my.conf', name })
    process.chdir(workingDirectory)
    writeKey()
    dropSessions()
    expect((await client.command('fsid')).text()).to.include(cluster.state.fsid)
  })

  it('a keyring that has gone at a rotation is reported as that, and the client recovers when it is back', async () => {
    const client = await open({ conf: 'my.conf', name, hunting: { interval: 50 } })
    writeKey()
    rmSync(join(home, 'keyring'))
    dropSessions()
    await until('the session is lost', () => client.state === 'hunting')
    let error!: Error
    await until('the monitors have rejected the key', async () => {
      error = await rejection(client.command('fsid', { timeout: 100 }))
      return !(error instanceof MonTimeoutError)
    })
    expect(error).to.be.instanceOf(ConfigError)
    expect(error.message).to.match(/^No keyring for client.reader, looked for .*keyring/)
    expect(error.cause).to.be.instanceOf(AuthMethodRejectedError)
    writeKey()
    await client.command('fsid')
  })
})
