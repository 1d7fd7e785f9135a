import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeWithCeph, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { documentsOf, programsOf, runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'
import type { AddressInfo } from 'node:net'
import type { Cluster } from '@cephwire/testing/ceph'

const root = new URL('../../../../', import.meta.url)
/** Reads a document. For a package, returns its README.md and REFERENCE.md together. */
const read = (document: string): string =>
  document.startsWith('packages/')
    ? documentsOf(new URL(document.replace('README.md', ''), root))
    : readFileSync(new URL(document, root), 'utf8')

/** Example programs that exit on their own, each identified by a text that is unique in its document. */
const programs: readonly (readonly [document: string, text: string, prints: RegExp])[] = [
  ['README.md', 'mon.command', /health: HEALTH_\w+/],
  ['docs/getting-started.md', 'mon.watch.osdmap()', /health: HEALTH_\w+[^]*\nosdmap \d+\n/],
  ['packages/auth/README.md', 'new TicketStore()', /^client\.\d+ \[ /],
  ['packages/messenger/README.md', 'MMonGetVersion', /^\d+n\n$/],
  ['packages/messenger/README.md', 'cephxService', /"osd_max_backfills": "\d+"/],
  ['packages/mon-client/README.md', 'listTellTargets', /^osd\.0 \{ osd_max_backfills: '\d+' \}\n\d+ pgs: /],
  ['packages/test-monitor/README.md', 'managers: 2', /^plenty\n$/],
  ['packages/test-monitor/README.md', 'createVirtualClock', /^another monitor answers after 2 simulated seconds\n$/]
]

/** Example programs that serve HTTP until killed, with the path to request. */
const servers: readonly (readonly [document: string, text: string, path: string, expected: RegExp])[] = [
  ['packages/observe/README.md', 'createHandler', 'metrics', /^cephwire_up 1$/m]
]

function find(document: string, text: string): string {
  const [program, ...more] = programsOf(read(document)).filter(program => program.includes(text))
  expect(more, `other programs of ${document} with ${text}`).to.deep.equal([])
  return program!
}

async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  server.close()
  return port
}

const daemons = ['ceph-mon', 'ceph-mgr', 'ceph-osd'] as const

for (const release of releasesUnderTest()) {
  describeWithCeph(`example programs in the documentation (${release})`, { release, programs: daemons }, () => {
    let cluster: Cluster
    let address = ''
    const started = (program: string): ReturnType<typeof runProgram> =>
      runProgram(program, { args: [address, cluster.keyring], env: { CEPH_CONF: cluster.conf } })

    before(async () => {
      cluster = await startCluster({ release, monitors: 1, mgr: true, osds: 1 })
      address = /v2:[^,\]]+/.exec(cluster.monHost)![0]
    })
    after(() => cluster.stop())

    it('every example program in the recipes for monitors has a test', () => {
      // lost-quorum.test.ts runs the health endpoint and the webhook program, cephfs/recipes.test.ts the provisioner, and
      // operator.test.ts the reconciler with its tests.
      const pages = ['monitoring', 'kubernetes', 'volume-backup', 'provisioning', 'drain', 'testing']
      expect(pages.flatMap(page => programsOf(read(`docs/recipes/${page}.md`)))).to.have.length(5)
    })

    for (const [document, text, prints] of programs) {
      it(`the example program in ${document} that contains "${text}" runs on a real cluster and prints the expected output`, async () => {
        const { code, stdout, stderr } = await started(find(document, text)).ended
        expect(stderr).to.equal('')
        expect(stdout).to.match(prints)
        expect(code).to.equal(0)
      })
    }

    it("the quick start of the messenger also runs on a monitor's msgr1 port", async () => {
      const args = [/v1:[^,\]]+/.exec(cluster.monHost)![0], cluster.keyring]
      const { code, stdout, stderr } = await runProgram(find('packages/messenger/README.md', 'MMonGetVersion'), {
        args
      }).ended
      expect([code, stderr]).to.deep.equal([0, ''])
      expect(stdout).to.match(/^\d+n\n$/)
    })

    for (const [document, text, path, expected] of servers) {
      it(`the example HTTP server in ${document} that uses ${text}() responds to a request with the status of a real cluster`, async () => {
        const port = await freePort()
        const { child, ended } = started(find(document, text).replace(/listen\(\d+/, `listen(${port}`))
        let body = ''
        for (let tries = 0; tries < 300 && !expected.test(body); tries++) {
          await sleep(100)
          body = await fetch(`http://127.0.0.1:${port}/${path}`).then(
            response => response.text(),
            () => ''
          )
        }
        child.kill()
        await ended
        expect(body).to.match(expected)
      })
    }
  })
}
