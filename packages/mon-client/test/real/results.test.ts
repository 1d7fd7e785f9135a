// Type-checks real replies to the most common commands against the result types of @cephwire/commands.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, custom, MonCommandError } from '@cephwire/mon-client'
import { rejection, until } from '@cephwire/testing/async'
import { describeWithCeph, isAtLeast, releasesUnderTest, startCluster } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import { declareGateway, moduleCalls, modulesOf, prepareModules, SETTINGS } from './support/module-calls.ts'
import type { CommandResults } from '@cephwire/commands'
import type { MonClient } from '@cephwire/mon-client'
import type { Cluster, Release } from '@cephwire/testing/ceph'
import type { ModulePrefix } from './support/module-calls.ts'

/** Argument sets with which each command is run. */
const calls: Readonly<Record<Exclude<keyof CommandResults, ModulePrefix>, readonly object[]>> = {
  'auth dump-keys': [{}],
  'auth get': [{ entity: 'client.admin' }],
  'auth get-key': [{ entity: 'client.admin' }],
  'auth get-or-create': [{ entity: 'client.new', caps: ['mon', 'allow r'] }, { entity: 'client.new' }],
  'auth get-or-create-key': [{ entity: 'client.other' }],
  'auth get-or-create-pending': [{ entity: 'client.other' }],
  'auth ls': [{}],
  'auth rotate': [{ entity: 'client.other' }],
  'balancer status': [{}],
  'config dump': [{}],
  'config get': [{ who: 'osd.0' }, { who: 'mgr' }],
  'config show': [{ who: 'osd.0' }],
  'config-key dump': [{}],
  'config-key ls': [{}],
  df: [{}, { detail: 'detail' }],
  features: [{}],
  'fs dump': [{}],
  'fs get': [{ fs_name: 'home' }],
  'fs ls': [{}],
  health: [{}, { detail: 'detail' }],
  'log last': [{}],
  'mds stat': [{}],
  'mgr dump': [{}],
  'mgr module ls': [{}],
  'mgr services': [{}],
  'mgr stat': [{}],
  'mon dump': [{}],
  'mon metadata': [{}, { id: 'a' }],
  'mon stat': [{}],
  'nvme-gw show': ['one', 'none'].map(group => ({ pool: 'data', group })),
  'osd blocklist ls': [{}],
  'osd crush class ls': [{}],
  'osd crush class ls-osd': [{ class: 'fast' }],
  'osd crush dump': [{}],
  'osd crush get-device-class': [{ ids: ['0'] }],
  'osd crush ls': [{ node: 'default' }],
  'osd crush show-tunables': [{}],
  'osd crush rule dump': [{}, { name: 'replicated_rule' }],
  'osd crush rule ls': [{}],
  'osd crush tree': [{}, { shadow: '--show-shadow' }],
  'osd df': [{}, { output_method: 'tree' }],
  'osd dump': [{}],
  'osd erasure-code-profile get': [{ name: 'small' }],
  'osd erasure-code-profile ls': [{}],
  'osd find': [{ id: 0 }],
  'osd ls': [{}],
  'osd lspools': [{}],
  'osd metadata': [{}, { id: 0 }],
  'osd ok-to-stop': [{ ids: ['9'] }],
  'osd perf': [{}],
  'osd pool application get': [{}, { pool: 'meta' }, { pool: 'meta', app: 'cephfs' }],
  'osd pool autoscale-status': [{}],
  'osd pool get': [
    ...['size', 'crush_rule', 'nodelete', 'fast_read', 'csum_type'].map(name => ({ pool: 'data', var: name })),
    { pool: 'data', var: 'all' }
  ],
  'osd pool get-quota': [{ pool: 'data' }],
  'osd pool ls': [{}, { detail: 'detail' }],
  'osd pool stats': [{}],
  'osd safe-to-destroy': [{ ids: ['0'] }],
  'osd stat': [{}],
  'osd tree': [{}],
  'osd utilization': [{}],
  'pg dump': [{}, ...['summary', 'delta', 'pools', 'osds', 'pgs', 'pgs_brief'].map(part => ({ dumpcontents: [part] }))],
  'pg ls': [{}, { states: ['inconsistent'] }],
  'pg ls-by-osd': [{ osd: 0 }],
  'pg ls-by-pool': [{ poolstr: 'data' }],
  'pg ls-by-primary': [{ osd: 0 }],
  'pg map': [{ pgid: '1.0' }],
  'pg stat': [{}],
  quorum_status: [{}],
  status: [{}],
  'time-sync-status': [{}],
  version: [{}],
  versions: [{}]
}

/** First supported release of the commands that Pacific lacks. */
const SINCE: Readonly<Partial<Record<string, Release>>> = {
  'auth dump-keys': 'tentacle',
  'auth get-or-create-pending': 'reef',
  'auth rotate': 'tentacle',
  'fs quiesce': 'tentacle',
  'fs snapshot mirror ls': 'tentacle',
  'nvme-gw show': 'tentacle',
  'smb apply': 'tentacle',
  'smb show': 'tentacle'
}

/** Commands whose output depends on managers, OSDs, pools or file systems, but that a monitor answers without any. */
const WITHOUT_DAEMONS = [
  'df',
  'features',
  'fs dump',
  'fs ls',
  'health',
  'mds stat',
  'mgr dump',
  'mgr module ls',
  'mgr stat',
  'osd dump',
  'osd metadata',
  'osd stat',
  'osd tree',
  'status',
  'versions'
]

const directory = join(import.meta.dirname, '../..')

/** Type-checks an in-memory TypeScript source file and returns its error messages. */
async function errorsIn(text: string): Promise<readonly string[]> {
  // Imported lazily: loading TypeScript takes a second.
  const { default: ts } = await import('typescript')
  const path = join(directory, 'test/real/replies.ts')
  const base = join(directory, '../../tsconfig.base.json')
  const { config } = ts.readConfigFile(base, file => readFileSync(file, 'utf8')) as { config?: unknown }
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, directory)
  const host = ts.createCompilerHost(options)
  const getSourceFile = host.getSourceFile.bind(host)
  host.getSourceFile = (file, ...rest) =>
    file === path ? ts.createSourceFile(file, text, ts.ScriptTarget.ES2023) : getSourceFile(file, ...rest)
  const program = ts.createProgram([path], { ...options, noEmit: true, composite: false, incremental: false }, host)
  return program
    .getSemanticDiagnostics(program.getSourceFile(path))
    .map(({ messageText }) => ts.flattenDiagnosticMessageText(messageText, '\n'))
}

const programs = ['ceph-mgr', 'ceph-osd', 'ceph-mds', 'python3-rbd'] as const

for (const release of releasesUnderTest()) {
  describeWithCeph(`command result types (${release})`, { release, programs }, function () {
    this.slow(120_000)
    let cluster: Cluster
    let mon: MonClient

    const lines = ["import type { CommandResult } from '@cephwire/commands'"]

    /** Runs commands, and adds a line of TypeScript that assigns each reply to its result type. */
    async function record(client: MonClient, commands: Readonly<Record<string, readonly object[]>>): Promise<void> {
      for (const [prefix, tries] of Object.entries(commands)) {
        if (!isAtLeast(release, SINCE[prefix] ?? 'pacific')) continue
        for (const { input = '', ...args } of tries as readonly { input?: string }[]) {
          if (prefix.startsWith('nfs ')) await declareGateway(client)
          const reply = await client.command(custom({ prefix, ...args, format: 'json' }), { input })
          const type = `CommandResult<'${prefix}', ${JSON.stringify({ ...args, format: 'json' })}>`
          lines.push(`export const reply${lines.length}: ${type} = ${JSON.stringify(reply.json())}`)
        }
      }
    }

    /** Returns whether the manager reports all PGs as active. */
    async function settled(): Promise<boolean> {
      const { num_pgs, num_pg_by_state: states } = (await mon.command({ prefix: 'pg stat' })).json().pg_summary
      return num_pgs >= 12 && states.every(({ name }) => name.startsWith('active'))
    }

    before(async () => {
      cluster = await startCluster({
        release,
        monitors: 1,
        mgr: true,
        mgrModules: modulesOf(release),
        osds: 1,
        mds: 1,
        settings: SETTINGS
      })
      mon = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
      await mon.command('osd erasure-code-profile set small k=2 m=1 crush-failure-domain=osd')
      for (const line of ['data 4', 'meta 4', 'files 4']) await mon.command(`osd pool create ${line}`)
      await mon.command({ prefix: 'fs new', fs_name: 'home', metadata: 'meta', data: 'files' })
      await mon.command({ prefix: 'osd pool mksnap', pool: 'data', snap: 'first' })
      await mon.command({ prefix: 'osd blocklist', blocklistop: 'add', addr: '10.0.0.1:0/12', expire: 3600 })
      await mon.command({ prefix: 'osd pg-upmap-items', pgid: '2.1', id: [0, 1] }).catch(() => undefined)
      await mon.command({ prefix: 'osd reweight', id: 0, weight: 1 })
      await mon.command({ prefix: 'config set', who: 'osd', name: 'osd_max_backfills', value: '2' })
      await mon.command('config set osd/class:hdd osd_scrub_sleep 1')
      await mon.command('config set osd/root:default osd_max_scrubs 2')
      await mon.command('osd pool set data csum_type crc32c')
      await mon.command('osd crush rm-device-class 0')
      await mon.command('osd crush set-device-class fast 0')
      if (isAtLeast(release, 'tentacle')) await mon.command('nvme-gw create gateway data one')
      await mon.command('osd blocklist range add 10.1.0.0/16')
      await mon.command({ prefix: 'config-key set', key: 'app/x', val: 'y' })
      while (!(await settled())) await sleep(200)
    })
    after(async () => {
      await mon.close()
      await cluster.stop()
    })

    it('the command object of osd safe-to-destroy rejects for an OSD that holds data, unless it asks for JSON', async () => {
      const command = { prefix: 'osd safe-to-destroy', ids: ['0'] } as const
      expect(await rejection(mon.command(command))).to.include({ code: 'EBUSY' })
      expect(await rejection(mon.mgrCommand(command))).to.include({ code: 'EBUSY' })
      expect((await mon.command({ ...command, format: 'json' })).json().safe_to_destroy).to.deep.equal([])
    })

    it('the daemons accept each form of a switch, of an integer and of a value', async () => {
      for (const form of [true, false, '--with-value'] as const) {
        const reply = await mon.command({ prefix: 'mon feature ls', with_value: form })
        expect(reply.text().includes('kraken(1)')).to.equal(form !== false)
      }
      for (const run of [mon.command.bind(mon), mon.mgrCommand.bind(mon)]) {
        for (const keep of [7, '7']) await run({ prefix: 'crash prune', keep })
        for (const form of [true, '--no-increasing'] as const)
          await run({ prefix: 'osd reweight-by-utilization', no_increasing: form }).catch((error: unknown) =>
            // So few PGs are refused, after the arguments have been read.
            expect(error).to.have.property('status').that.includes('reweight-by-')
          )
      }
      await mon.command({ prefix: 'osd pool set', pool: 'data', var: 'target_size_ratio', val: 0.25 })
      const get = { prefix: 'osd pool get', pool: 'data', var: 'target_size_ratio' } as const
      expect((await mon.command(get)).json().target_size_ratio).to.equal(0.25)
    })

    it('a refused osd ok-to-stop has its report in json() of the error', async () => {
      const error = await rejection(mon.command({ prefix: 'osd ok-to-stop', ids: ['0'] }))
      if (!(error instanceof MonCommandError)) throw error
      expect(error.code).to.equal('EBUSY')
      expect(error.json()).to.deep.include({ ok_to_stop: false, osds: [0] })
      const type = "CommandResult<'osd ok-to-stop', { format: 'json' }>"
      lines.push(`export const refusal: ${type} = ${JSON.stringify(error.json())}`)
    })

    it('the JSON replies of an empty, a healthy and an untidy cluster match the result types exactly', async () => {
      await record(mon, { ...moduleCalls(release, await prepareModules(cluster, mon)), ...calls })

      await mon.command('osd new 01234567-89ab-cdef-0123-456789abcdef')
      await mon.command('osd crush weight-set create-compat')
      await mon.command('osd pool create coded 2 2 erasure small')
      await mon.command('osd primary-affinity 0 0')
      await mon.command('health mute OSD_DOWN 1h --sticky')
      await mon.command('fs mirror peer_add home 01234567-89ab-cdef-0123-456789abcdef client.mirror@remote home')
      await record(mon, { 'fs snapshot mirror peer_list': [{ fs_name: 'home' }] })
      if (isAtLeast(release, 'tentacle')) {
        await mon.command('osd pool set data read_ratio 70')
        await mon.command('mgr module force disable balancer --yes-i-really-mean-it')
        const shown = (): Promise<number> =>
          mon.command('config show osd.0 -f json').then(
            ({ output }) => output.length,
            () => 0
          )
        await until('the OSD has reported to the restarted manager', async () => (await shown()) > 0)
      }
      // These commands need their module, or the state of every PG.
      const untidy = { ...calls, 'balancer status': [], 'osd ok-to-stop': [], 'osd safe-to-destroy': [] }
      await record(mon, { ...untidy, 'osd find': [{ id: 1 }] })

      await mon.command('fs fail home')
      await mon.command('osd out 0')
      // These two commands have no output if no OSD is in.
      await record(mon, { ...untidy, 'osd pool autoscale-status': [], 'osd utilization': [] })

      const empty = await startCluster({ release, monitors: 1 })
      try {
        const client = await connect({ monHost: empty.monHost, key: empty.adminKey })
        await record(client, Object.fromEntries(WITHOUT_DAEMONS.map(prefix => [prefix, [{}]]))).finally(() =>
          client.close()
        )
      } finally {
        await empty.stop()
      }

      // The last line proves that the check can fail.
      const errors = await errorsIn([...lines, `export const wrong: CommandResult<'osd ls'> = ['0']`].join('\n'))
      expect(errors).to.deep.equal(["Type 'string' is not assignable to type 'number'."])
    })
  })
}
