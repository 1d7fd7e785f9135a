import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createTestCluster } from '@cephwire/test-monitor'
import { describeExamples } from '@cephwire/testing/examples'
import type { TestCluster } from '@cephwire/test-monitor'

// The server example never exits, so packages/cli/test/real/documents.test.ts runs it.
describe('with a cluster', () => {
  let folder: string
  let cluster: TestCluster
  let conf: string

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cephwire-examples-'))
    cluster = await createTestCluster()
    conf = await cluster.writeConf(folder)
  })
  after(async () => {
    await cluster.destroy()
    rmSync(folder, { recursive: true, force: true })
  })

  const output = { '01-model.ts': ['HEALTH_OK', ['a', 'b', 'c']] }
  describeExamples(import.meta.url, output, { env: () => ({ CEPH_CONF: conf }) })
})
