import { connect } from '@cephwire/mon-client'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { expect } from 'chai'
import { cephWithRetry, waitUntil } from './support/mds.js'

for (const release of releasesUnderTest()) {
  describeWithCeph(`options in the configuration database (${release})`, { release }, () => {
    it('the client applies options from `ceph config set` to running and new clients, and reverts them after `ceph config rm`', async () => {
      const cluster = await startCluster({ release, monitors: 1 })
      const client = await connect({ conf: cluster.conf, keepalive: { timeout: 20_000 } })
      const is = (timeout: number) => (): Promise<boolean> => Promise.resolve(client.config.commandTimeout === timeout)
      try {
        await cephWithRetry(cluster, 'config', 'set', 'client', 'rados_mon_op_timeout', '50')
        await cephWithRetry(cluster, 'config', 'set', 'global', 'ms_client_mode', 'secure')
        await cephWithRetry(cluster, 'config', 'set', 'global', 'mon_client_ping_timeout', '15')
        await cephWithRetry(cluster, 'config', 'set', 'client.admin', 'mon_client_ping_interval', '2')
        await waitUntil(() => Promise.resolve(client.config.keepalive.interval === 2000))
        expect(client.config).to.include({ commandTimeout: 50_000, clientMsMode: 'secure' })
        expect(client.config.keepalive.timeout).to.equal(20_000)
        expect(client.config.sources).to.include({ commandTimeout: 'mon', 'keepalive.timeout': 'options' })
        const other = await connect({ conf: cluster.conf })
        await waitUntil(() => Promise.resolve(other.config.commandTimeout === 50_000))
        await other.close()
        await cephWithRetry(cluster, 'config', 'rm', 'client', 'rados_mon_op_timeout')
        await waitUntil(is(60_000))
      } finally {
        await client.close()
        await cluster.stop()
      }
    })
  })
}
