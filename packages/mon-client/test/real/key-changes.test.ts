import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AuthMethodRejectedError, CryptoKey, parseKey } from '@cephwire/auth'
import { expect } from 'chai'
import { connect } from '@cephwire/mon-client'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { rejection } from '../support/canary.js'
import { QUICK } from './support/quick.js'
import type { Cluster } from '@cephwire/tools/ceph'
import type { MonClient } from '@cephwire/mon-client'

const NAME = 'client.app'

for (const release of releasesUnderTest()) {
  describeWithCeph(`a key that is changed while a client lives (${release})`, { release }, () => {
    let cluster: Cluster
    let admin: MonClient
    let client: MonClient | undefined

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, settings: QUICK })
      admin = await connect({ conf: cluster.conf })
    })
    after(async () => {
      await client?.close()
      await admin.close()
      await cluster.stop()
    })

    /** Puts an entity in the place of the one before. @returns its keyring */
    const changeKey = async (): Promise<string> => {
      const key = CryptoKey.generate(parseKey(cluster.adminKey).type).toBase64()
      const keyring = `[${NAME}]\n\tkey = ${key}\n\tcaps mon = "allow r"\n`
      await admin.command({ prefix: 'auth del', entity: NAME })
      await admin.command({ prefix: 'auth import' }, { input: Buffer.from(keyring) })
      return keyring
    }
    const restart = async (): Promise<void> => {
      const [monitor] = cluster.monitors
      await monitor!.kill('SIGTERM')
      await monitor!.start()
      await cluster.waitForQuorum()
    }

    it('is read again from its keyring when it is refused, and not before it is there', async () => {
      const keyring = join(cluster.dir, 'app.keyring')
      writeFileSync(keyring, await changeKey())
      client = await connect({ conf: cluster.conf, name: NAME, keyring })
      await client.command('fsid')
      const changed = await changeKey()
      await restart()
      expect(await rejection(client.command('fsid', { timeout: 5000 }), AuthMethodRejectedError)).to.include({
        code: 'EACCES'
      })
      const command = client.command('fsid', { timeout: 40_000 })
      writeFileSync(keyring, changed)
      expect((await command).text().trim()).to.equal(cluster.fsid)
    })
  })
}
