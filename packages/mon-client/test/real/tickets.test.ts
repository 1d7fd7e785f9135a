import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '@cephwire/testing/async'
import { IS_FULL_SIZE } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { connect } from '@cephwire/mon-client'
import { describeWithCeph, isAtLeast, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import type { MonClient, MonClientStatus } from '@cephwire/mon-client'
import type { Cluster } from '@cephwire/testing/ceph'

/** Ticket lifetimes in seconds. The monitor rotates keys once per mon_tick_interval, which must not be longer. */
const TTL = { auth_mon_ticket_ttl: '8', auth_service_ticket_ttl: '1.4', mon_tick_interval: '1' }
const TICKETS = 'ceph:mon:tickets'

for (const release of releasesUnderTest().filter(release => release === 'pacific')) {
  describeWithCeph(`short-lived tickets (${release})`, { release }, () => {
    let cluster: Cluster
    let client: MonClient
    let states: MonClientStatus[]
    let status: Promise<void>

    before(async () => {
      cluster = await startCluster({ release, settings: TTL })
    })
    beforeEach(async () => {
      client = await connect({ conf: cluster.conf })
      states = []
      status = (async () => {
        for await (const each of client.watchState()) states.push(each)
      })()
    })
    afterEach(() => client.close())
    after(() => cluster.stop())

    it('the client renews tickets ten times on one session and keeps the global_id', async () => {
      const { globalId } = client
      const renewals: unknown[] = []
      const renewed = (message: unknown): void => void renewals.push((message as { error: unknown }).error)
      subscribe(TICKETS, renewed)
      const started = performance.now()
      try {
        while (renewals.length < 10) {
          expect((await client.command('fsid')).text().trim()).to.equal(cluster.fsid)
          await sleep(100)
        }
      } finally {
        unsubscribe(TICKETS, renewed)
      }
      // Renewals are at least a second apart, so this outlasts the 8 s AUTH ticket and proves that it was renewed too.
      expect(performance.now() - started).to.be.greaterThan(9_000)
      expect(renewals).to.deep.equal(Array.from({ length: 10 }, () => undefined))
      expect(client.globalId).to.equal(globalId)
      await client.close()
      await status
      expect(states.map(({ state }) => state)).to.deep.equal(['have_session', 'closed'])
    })
  })
}

for (const release of releasesUnderTest()) {
  describeWithCeph(`expired AUTH tickets (${release})`, { release }, () => {
    let cluster: Cluster

    afterEach(() => cluster.stop())

    /** Suspends a client on msgr2 and one on msgr1. Returns for each whether its next session has the same global_id. */
    async function keepGlobalIds(suspendedMs: number): Promise<boolean[]> {
      const modes = ['secure', 'legacy'] as const
      const clients = await Promise.all(modes.map(msMode => connect({ conf: cluster.conf, msMode })))
      try {
        const outcomes = clients.map(async client => {
          const { globalId } = client
          for await (const status of client.watchState()) {
            if (status.state === 'have_session') continue
            expect(status).to.have.nested.property('cause.message', 'The ticket has expired')
            break
          }
          await client.command('fsid')
          return client.globalId === globalId
        })
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, suspendedMs)
        await Promise.all(clients.map(client => client.command('fsid')))
        return await Promise.all(outcomes)
      } finally {
        await Promise.all(clients.map(client => client.close()))
      }
    }

    it('a client that was suspended beyond the lifetime of its ticket opens a new session with the same global_id', async () => {
      cluster = await startCluster({ release, monitors: 1 })
      // The rotating secrets already exist, and keep their lifetime of days.
      await cluster.configure('mon', 'auth_mon_ticket_ttl', 2)
      expect(await keepGlobalIds(2500)).to.deep.equal([true, true])
    })

    it('a client that was suspended until the secret of its ticket is gone opens a new session with a new global_id', async () => {
      cluster = await startCluster({ release, monitors: 1, settings: { ...TTL, auth_mon_ticket_ttl: '2' } })
      expect(await keepGlobalIds(9000)).to.deep.equal([false, false])
    })
  })
}

// The keys take many seconds to run out, so only `test:full` waits for that.
for (const release of IS_FULL_SIZE ? releasesUnderTest() : []) {
  describeWithCeph(`outdated rotating keys (${release})`, { release, programs: ['ceph-mon', 'ceph-osd'] }, () => {
    it('an OSD that cannot reach the monitors refuses a valid ticket with EACCES, and the error names its rotating keys', async () => {
      const settings = { auth_service_ticket_ttl: '8', mon_tick_interval: '1' }
      const cluster = await startCluster({ release, monitors: 1, osds: 1, settings })
      try {
        await cluster.admin('osd.0', 'config set', { var: 'ms_blackhole_mon', val: ['true'] })
        let error: unknown
        const isRefused = async (): Promise<boolean> => {
          const client = await connect({ conf: cluster.conf })
          await client.tell('osd.0', 'version').catch((caught: unknown) => (error = caught))
          await client.close()
          return error !== undefined
        }
        await until('the OSD refuses a new client', isRefused, { timeout: 90_000, interval: 1000 })
        expect(error).to.include({ code: 'EACCES' })
        expect(String(error)).to.include('rotating keys')
      } finally {
        await cluster.stop()
      }
    }).timeout(180_000)
  })
}

/** Releases that have `auth wipe-rotating-service-keys` and auth_epoch in the monmap. */
const releases = releasesUnderTest().filter(release => isAtLeast(release, 'tentacle'))

for (const release of releases) {
  describeWithCeph(`service key rotation (${release})`, { release, programs: ['ceph-mon', 'ceph-mgr'] }, () => {
    it('the client refetches tickets on the same session after "ceph auth wipe-rotating-service-keys"', async () => {
      const cluster = await startCluster({ release, monitors: 1, mgr: true })
      const client = await connect({ conf: cluster.conf })
      const renewals: unknown[] = []
      const listen = (renewal: unknown): void => void renewals.push(renewal)
      subscribe(TICKETS, listen)
      try {
        await client.tell('mgr', 'version')
        const { globalId } = client
        for (let round = 0; round < 5; round++) {
          const before = client.monmap.authEpoch!
          renewals.length = 0
          await cluster.ask('auth wipe-rotating-service-keys')
          await until('a renewal', () => Promise.resolve(renewals.length > 0))
          expect(renewals).to.deep.equal([{ error: undefined }])
          expect(client.monmap.authEpoch).to.be.greaterThan(before)
          // The manager rejects all clients until it has fetched the new rotating keys itself.
          await until('the manager accepts the ticket', () =>
            client.tell('mgr', 'version').then(
              ({ code }) => code === 0,
              () => false
            )
          )
        }
        expect(client.globalId).to.equal(globalId)
      } finally {
        unsubscribe(TICKETS, listen)
        await client.close()
        await cluster.stop()
      }
    })
  })
}
