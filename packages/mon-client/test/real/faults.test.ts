import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { FrameTooLargeError } from '@cephwire/messenger'
import { MonOutcomeUnknownError, connect } from '@cephwire/mon-client'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { scaleTimeout } from '@cephwire/testing/time'
import type { Cluster } from '@cephwire/testing/ceph'
import type { MonClient } from '@cephwire/mon-client'

/** Size of one config-key value. Five such values exceed the client's limit for a single reply. */
const LARGE_VALUE_BYTES = 15 * 1024 * 1024

for (const release of releasesUnderTest()) {
  describeWithCeph(`a client of a single monitor (${release})`, { release }, () => {
    let cluster: Cluster
    let client: MonClient

    before(async () => {
      cluster = await startCluster({
        release,
        monitors: 1,
        settings: { mon_config_key_max_entry_size: String(2 * LARGE_VALUE_BYTES) }
      })
    })
    beforeEach(async () => {
      // Lower the limit so that the oversized-reply test needs less data.
      client = await connect({ conf: cluster.conf, limits: { maxDataBytes: 64 * 1024 * 1024 } })
    })
    afterEach(() => client.close())
    after(() => cluster.stop())

    /**
     * Makes one in `count` socket operations of the monitor fail (ms_inject_socket_failures). 0 disables the injection.
     */
    const failEvery = (count: number): Promise<unknown> =>
      cluster.monitors[0]!.admin('config set', { var: 'ms_inject_socket_failures', val: [String(count)] })

    /** Runs 100 commands from 10 concurrent callers and returns the highest latency in milliseconds. */
    async function slowest(): Promise<number> {
      const millis: number[] = []
      const callers = Array.from({ length: 10 }, async (_, caller) => {
        for (let i = 0; i < 10; i++) {
          const began = performance.now()
          await client.command({ prefix: 'config-key set', key: `faults/${caller}/${i}`, val: 'x' })
          millis.push(performance.now() - began)
        }
      })
      await Promise.all(callers)
      expect(millis).to.have.lengthOf(100)
      return Math.max(...millis)
    }

    it('the client completes 100 commands from 10 callers while one in 30 socket operations of the monitor fails', async () => {
      await failEvery(30)
      try {
        expect(await slowest()).to.be.lessThan(scaleTimeout(5000))
      } finally {
        await failEvery(0)
      }
    })

    it('the client completes a pending command within five seconds after the only monitor restarts', async () => {
      const [monitor] = cluster.monitors
      await monitor!.kill()
      const command = client.command('fsid', { timeout: 0 })
      await new Promise(resolve => setTimeout(resolve, 12_000))
      await monitor!.start()
      const began = performance.now()
      await command
      const millis = performance.now() - began
      expect(millis).to.be.lessThan(scaleTimeout(5000))
    })

    it("log() writes 300 lines without duplicates although the monitor's log summary keeps only 50", async () => {
      const written: string[] = []
      const reading = (async () => {
        for await (const { msg } of client.watch.log('info', { channel: 'cluster' })) {
          if (msg.startsWith('line ')) written.push(msg)
          if (msg === 'end') return
        }
      })()
      const lines = Array.from({ length: 300 }, (_, i) => `line ${i}`)
      await Promise.all(lines.map(line => client.log(line)))
      await client.log('end')
      await reading
      expect(written.length - new Set(written).size, 'written twice').to.equal(0)
    })

    it('the client rejects a command with an oversized reply without resending it, and completes the other commands', async () => {
      const input = new Uint8Array(LARGE_VALUE_BYTES).fill(97)
      for (let i = 0; i < 5; i++) await client.command({ prefix: 'config-key set', key: `large/${i}` }, { input })
      const dump = rejection(client.command({ prefix: 'config-key dump', key: 'large/' }), MonOutcomeUnknownError)
      const others = Array.from({ length: 9 }, () => client.command('fsid'))
      const replies = await Promise.all(others)
      const error = await dump
      expect(replies.map(reply => reply.text().trim())).to.deep.equal(others.map(() => cluster.fsid))
      expect(error.cause).to.be.instanceOf(FrameTooLargeError)
      expect(error.message).to.include('it is not sent again')
    })
  })
}
