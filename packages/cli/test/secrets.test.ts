import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync } from 'node:fs'
import { createTestCluster } from '@cephwire/test-monitor'
import { measured } from '@cephwire/tools/measured'
import { expect } from 'chai'
import { temporaryDirectory } from './support/files.js'
import type { Faults, TestCluster } from '@cephwire/test-monitor'

const main = new URL('../src/main.ts', import.meta.url).pathname
const recorder = new URL('support/record-secrets.ts', import.meta.url).href
const WRONG_KEY = 'AQDjuAJrD1s3MxAADSnFKqHL0TfhVv6KvUjAZQ=='

/** What a program has printed, and the secrets that it has used. */
interface Run {
  readonly output: Buffer
  readonly secrets: readonly Buffer[]
}

/** How often secrets show in bytes, in any of their spellings. */
function found({ output, secrets }: Run): number {
  const spellings = secrets.flatMap(secret => [
    secret,
    Buffer.from(secret.toString('hex')),
    Buffer.from(secret.toString('hex').toUpperCase()),
    Buffer.from(secret.toString('base64').replace(/=+$/, '')),
    Buffer.from(secret.join()),
    Buffer.from(secret.join(', '))
  ])
  return spellings.filter(spelling => output.includes(spelling)).length
}

describe('The secrets of a run', function () {
  this.timeout(120_000).slow(30_000)
  const file = temporaryDirectory()
  let cluster: TestCluster

  before(async () => {
    cluster = await createTestCluster({ monitors: 1 })
  })
  afterEach(() => cluster.monitor('a').faults.clear())
  after(() => cluster.destroy())

  async function run(words: readonly string[], key = cluster.adminKey, heap = ''): Promise<Run> {
    const keyring = file('keyring', Buffer.from(`[client.admin]\n\tkey = ${key}\n`))
    const secrets = file('secrets', new Uint8Array(0))
    const conf = file('ceph.conf', Buffer.from(`[global]\nmon_host = ${cluster.monHost}\nkeyring = ${keyring}\n`))
    const flags = ['--conditions=@cephwire/source', '--import', '@cephwire/tools/typescript', '--import', recorder]
    const child = spawn(process.execPath, [...flags, main, '--conf', conf, '--connect-timeout', '1', ...words], {
      env: { ...process.env, CANARY_SECRETS: secrets, CANARY_HEAP: heap },
      stdio: ['ignore', 'pipe', 'pipe']
    })
    const output: Buffer[] = []
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => output.push(chunk))
    await once(child, 'close')
    const used = readFileSync(secrets, 'utf8').trimEnd().split('\n')
    return { output: Buffer.concat(output), secrets: used.map(line => Buffer.from(line, 'hex')) }
  }

  it('are found by this test where they are printed', async () => {
    expect(found(await run(['auth', 'get', 'client.admin']))).to.be.greaterThan(0)
  })

  const status = ['--verbose', 'status']
  const cases: readonly (readonly [what: string, words: readonly string[], faults?: Faults, key?: string])[] = [
    ['of a command that succeeds', status],
    ['of a command that the cluster refuses', ['--verbose', 'osd', 'out', '7']],
    ['of a key that is refused', status, {}, WRONG_KEY],
    ['of a monitor with a wrong signature', status, { corruptFrame: 5 }],
    ['of a monitor that breaks off', ['doctor'], { dropAfterFrame: 4 }]
  ]
  for (const [what, words, faults = {}, key] of cases) {
    it(`are not in the output ${what}`, async () => {
      cluster.monitor('a').faults.set(faults)
      const ran = await run(words, key)
      expect(ran.output.length).to.be.greaterThan(0)
      expect(ran.secrets.length).to.be.greaterThan(0)
      expect(found(ran)).to.equal(0)
    })
  }

  it('are not on the heap as text: the key from the keyring', async () => {
    const heap = file('heap', new Uint8Array(0))
    const { secrets } = await run(['fsid'], cluster.adminKey, heap)
    const snapshot = readFileSync(heap)
    rmSync(heap)
    measured(`${secrets.length} secrets of a session, heap of ${Math.round(snapshot.length / 1e6)} MB`)
    expect(snapshot.includes('client.admin')).to.equal(true)
    expect(snapshot.includes(cluster.adminKey)).to.equal(false)
  })
})
