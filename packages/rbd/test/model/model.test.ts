import { measured } from '@cephwire/tools/measured'
import { useFixture } from '../support/fixture.js'
import { Client } from './client.js'
import { live, prepareCluster } from './life.js'
import type { Counts } from './life.js'

const firstSeed = Number(process.env['CEPHWIRE_MODEL_SEED'] ?? 1)
const LIVES = Number(process.env['CEPHWIRE_MODEL_LIVES'] ?? 2)

describe('Model-based test of RBD images on the test cluster', () => {
  const fixture = useFixture()
  const counts: Counts = new Map()

  for (let seed = firstSeed; seed < firstSeed + LIVES; seed++) {
    it(`under random operations and crashes of two clients, RBD images always equal the model, an in-memory reference implementation (seed ${seed})`, async () => {
      const { cluster, rados } = fixture
      const spawn = (): Promise<Client> => Client.connect({ monHost: cluster.monHost, key: cluster.adminKey })
      await prepareCluster(rados)
      const peer = await spawn()
      try {
        const world = { rados, peer, peerFlags: () => false, spawn, trimTimeout: 0 }
        await live(world, { seed, steps: 30, killRate: 0.3 }, counts)
      } finally {
        await peer.destroy()
      }
    }).timeout(600_000)
  }

  after(() => measured(`${counts.get('steps')} steps, ${counts.get('races')} races, ${counts.get('kills')} crashes`))
})
