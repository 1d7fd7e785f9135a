// Commands of the manager's modules, and the subvolumes, images, exports and crash reports that they report on.
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { CephFloat, custom } from '@cephwire/mon-client'
import { until } from '@cephwire/testing/async'
import { isAtLeast } from '@cephwire/testing/ceph'
import { expect } from 'chai'
import type { CommandResults } from '@cephwire/commands'
import type { MonClient } from '@cephwire/mon-client'
import type { Cluster, Release } from '@cephwire/testing/ceph'

export type ModulePrefix = Extract<
  keyof CommandResults,
  `${'crash' | `fs ${'clone' | 'quiesce' | 'snap' | 'status' | 'subvolume' | 'volume'}` | 'nfs' | 'rbd' | 'smb'}${string}`
>

/** Returns the modules to start. On Pacific, `nfs` works only with an orchestrator. */
export const modulesOf = (release: Release): readonly string[] => [
  ...['crash', 'mirroring', 'nfs', 'rbd_support', 'snap_schedule', 'status', 'test_orchestrator', 'volumes'],
  ...(isAtLeast(release, 'tentacle') ? ['smb'] : [])
]

/** A clone waits for the ticks of the MDS. The admin socket's command `assert` crashes a daemon. */
export const SETTINGS = { mds_tick_interval: '0.25', debug_asok_assert_abort: 'true' }

/** Values that the cluster has chosen. */
interface Prepared {
  /** ID of an image in the trash. */
  readonly trashed: string
  /** ID of a task that fails and is retried. */
  readonly task: string
  /** ID of a crash report. */
  readonly crash: string
}

/** Creates images, and prints the ids of `deferred`, which may not be removed for a day, and of `trashed`. */
const IMAGES = `
import rados, rbd, sys
with rados.Rados(conffile=sys.argv[1]) as cluster, cluster.open_ioctx('images') as pool:
    images = rbd.RBD()
    images.mirror_mode_set(pool, rbd.RBD_MIRROR_MODE_IMAGE)
    for name in ['parent', 'removed', 'trashed', 'deferred', 'aborted', 'committed', 'executed']:
        images.create(pool, name, 4096)
    with rbd.Image(pool, 'parent') as parent:
        parent.create_snap('base')
        parent.protect_snap('base')
    images.clone(pool, 'parent', 'base', pool, 'child')
    for name, delay in [('deferred', 86400), ('trashed', 0)]:
        with rbd.Image(pool, name) as image:
            print(image.id())
        images.trash_move(pool, name, delay)
    for name in ['aborted', 'committed', 'executed']:
        images.migration_prepare(pool, name, pool, name + '2')
    images.migration_execute(pool, 'committed2')
`

async function prepareVolumes(mon: MonClient): Promise<void> {
  const run = async (...lines: string[]): Promise<void> => {
    for (const line of lines) await mon.command(line)
  }
  await run(
    'fs subvolumegroup create home csi --size 1073741824',
    'fs subvolumegroup create home unlimited',
    'fs subvolume create home plain',
    'fs subvolume create home app --group_name csi --size 1048576 --namespace-isolated',
    'fs subvolume metadata set home app owner ada --group_name csi',
    'fs subvolume snapshot create home app monday --group_name csi',
    'fs subvolume snapshot metadata set home app monday reason backup --group_name csi',
    'fs subvolume snapshot clone home app monday complete --group_name csi',
    'fs subvolume create home retained',
    'fs subvolume snapshot create home retained last',
    'fs subvolume rm home retained --retain-snapshots'
  )
  const status = { prefix: 'fs clone status', vol_name: 'home', clone_name: 'complete' } as const
  await until('the clone is complete', async () => (await mon.command(status)).json().status.state === 'complete')
  await run(
    'config set mgr mgr/volumes/snapshot_clone_delay 3',
    // The manager asks a monitor for the key, and has received the setting by then.
    'fs subvolume authorize home app app --group_name csi',
    'fs subvolume snapshot clone home retained last canceled'
  )
  // EINVAL: on a slow machine the clone is complete.
  await mon
    .command('fs clone cancel home canceled')
    .catch((error: unknown) => expect(error).to.include({ code: 'EINVAL' }))
  await run('fs subvolume snapshot clone home app monday pending --group_name csi --target_group_name csi')
}

async function prepareTasks(cluster: Cluster, mon: MonClient): Promise<Omit<Prepared, 'crash'>> {
  await mon.command('osd pool create images 4')
  const python = cluster.python(IMAGES)
  const [output, [code]] = await Promise.all([text(python.stdout), once(python, 'close') as Promise<unknown[]>])
  expect(code).to.equal(0)
  const [deferred, trashed] = output.trim().split('\n') as [string, string]
  const { id } = (
    await mon.command({ prefix: 'rbd task add trash remove', image_id_spec: `images/${deferred}` })
  ).json()
  const list = { prefix: 'rbd task list', task_id: id } as const
  await until('the task has failed', async () => 'retry_time' in (await mon.command(list)).json())
  return { trashed, task: id }
}

/** Crashes a standby MDS, and posts all reports of the cluster and one with the fewest fields. Archives that of the MDS. */
async function prepareCrashes(cluster: Cluster, mon: MonClient): Promise<string> {
  const name = await cluster.addMds()
  await until(`${name} has crashed`, async () => {
    await cluster.admin(name, 'assert').catch(() => undefined)
    return !cluster.daemons.get(name)!.running
  })
  const ids = readdirSync(join(cluster.dir, 'crash'))
  const reports = ids.map(id => readFileSync(join(cluster.dir, 'crash', id, 'meta'), 'utf8'))
  const id = ids[reports.findIndex(report => report.includes('assert_condition'))]!
  const least = JSON.stringify({ crash_id: 'least', timestamp: '2026-01-31T12:00:00.000000Z' })
  for (const input of [...reports, least]) await mon.command({ prefix: 'crash post' }, { input })
  await mon.command({ prefix: 'crash archive', id })
  return id
}

async function prepareExports(mon: MonClient): Promise<void> {
  // Since Quincy a name with a leading dot needs a confirmation, which Pacific ignores.
  await mon.command(custom({ prefix: 'osd pool create', pool: '.nfs', pg_num: 1, yes_i_really_mean_it: true }))
  await mon.command('orch set backend test_orchestrator')
}

/** Declares the NFS cluster `gateway`. The test orchestrator keeps it in memory, so a manager that has crashed forgets it. */
export async function declareGateway(mon: MonClient): Promise<void> {
  const input = JSON.stringify({ services: [{ service_type: 'nfs', service_id: 'gateway' }] })
  await mon.command(custom({ prefix: 'test_orchestrator load_data' }), { input })
}

async function prepareSchedules(mon: MonClient): Promise<void> {
  const lines = [
    'fs snap-schedule add / 1w',
    'fs snap-schedule retention add / w 5',
    'fs snapshot mirror enable home',
    'fs snapshot mirror add home /mirrored',
    'osd pool application enable images rbd',
    'rbd trash purge schedule add images/ 7d',
    'rbd mirror snapshot schedule add images/ 7d 12:00'
  ]
  for (const line of lines) await mon.command(line)
}

/** Creates the things that `moduleCalls()` refers to, in a cluster with the file system `home`. */
export async function prepareModules(cluster: Cluster, mon: MonClient): Promise<Prepared> {
  const crash = await prepareCrashes(cluster, mon)
  const prepared = await prepareTasks(cluster, mon)
  await prepareExports(mon)
  await prepareSchedules(mon)
  // Last, so that its clone is still pending.
  await prepareVolumes(mon)
  return { ...prepared, crash }
}

/** Returns the argument sets with which each command is run, in this order. `input` is the input of the command. */
export function moduleCalls(
  release: Release,
  { trashed, task, crash }: Prepared
): Record<ModulePrefix, readonly object[]> {
  const volume = { vol_name: 'home' }
  const group = { ...volume, group_name: 'csi' }
  const app = { ...group, sub_name: 'app' }
  const gateway = { cluster_id: 'gateway' }
  const exported = { ...gateway, fsname: 'home', path: '/volumes' }
  const applied = { path: '/', pseudo: '/applied', access_type: 'RO', fsal: { name: 'CEPH', fs_name: 'home' } }
  const joinAuth = { resource_type: 'ceph.smb.join.auth', auth_id: 'domain' }
  return {
    'crash info': [{ id: crash }],
    'crash ls': [{}],
    'crash ls-new': [{}],
    'fs clone status': [
      { ...volume, clone_name: 'complete' },
      { ...volume, clone_name: 'canceled' },
      { ...group, clone_name: 'pending' }
    ],
    'fs quiesce': [
      { ...volume, members: ['plain'], set_id: 'backup', timeout: new CephFloat(60), expiration: new CephFloat(60) },
      { ...volume, set_id: 'backup', cancel: true }
    ],
    'fs snap-schedule list': [{ path: '/' }, { path: '/volumes' }],
    'fs snap-schedule status': [{ path: '/' }],
    'fs snapshot mirror daemon status': [{}],
    'fs snapshot mirror dirmap': [{ fs_name: 'home', path: '/mirrored' }],
    'fs snapshot mirror ls': [{ fs_name: 'home' }],
    'fs snapshot mirror peer_bootstrap create': [{ fs_name: 'home', client_name: 'client.peer', site_name: 'here' }],
    'fs snapshot mirror peer_list': [{ fs_name: 'home' }],
    'fs snapshot mirror show distribution': [{ fs_name: 'home' }],
    'fs status': [{}],
    'fs subvolume authorized_list': [app],
    'fs subvolume info': [app, ...['plain', 'complete', 'retained'].map(name => ({ ...volume, sub_name: name }))],
    'fs subvolume ls': [volume],
    'fs subvolume metadata ls': [app],
    'fs subvolume resize': [
      { ...app, new_size: '2097152' },
      { ...app, new_size: 'inf' }
    ],
    'fs subvolume snapshot info': [
      { ...app, snap_name: 'monday' },
      { ...volume, sub_name: 'retained', snap_name: 'last' }
    ],
    'fs subvolume snapshot ls': [app],
    'fs subvolume snapshot metadata ls': [{ ...app, snap_name: 'monday' }],
    'fs subvolumegroup info': [group, { ...volume, group_name: 'unlimited' }],
    'fs subvolumegroup ls': [volume],
    'fs subvolumegroup resize': [{ ...group, new_size: '2147483648' }],
    'fs subvolumegroup snapshot ls': [group],
    'fs volume info': [volume, { ...volume, human_readable: true }],
    'fs volume ls': [{}],
    // Pacific prints a sentence.
    'nfs export apply': release === 'pacific' ? [] : [{ ...gateway, input: JSON.stringify(applied) }],
    'nfs export create cephfs': [
      { ...exported, pseudo_path: '/open' },
      { ...exported, pseudo_path: '/limited', readonly: true, client_addr: ['10.0.0.0/8'], sectype: ['sys'] }
    ],
    'nfs export get': [{ ...gateway, pseudo_path: '/open' }],
    'nfs export info': [{ ...gateway, pseudo_path: '/limited' }],
    'nfs export ls': [gateway, { ...gateway, detailed: true }],
    'rbd mirror snapshot schedule list': [{}],
    'rbd mirror snapshot schedule status': [{}],
    'rbd task add flatten': [{ image_spec: 'images/child' }],
    'rbd task add migration abort': [{ image_spec: 'images/aborted2' }],
    'rbd task add migration commit': [{ image_spec: 'images/committed2' }],
    'rbd task add migration execute': [{ image_spec: 'images/executed2' }],
    'rbd task add remove': [{ image_spec: 'images/removed' }],
    'rbd task add trash remove': [{ image_id_spec: `images/${trashed}` }],
    'rbd task list': [{}, { task_id: task }],
    'rbd trash purge schedule list': [{}],
    'rbd trash purge schedule status': [{}],
    'smb apply': [{ input: JSON.stringify({ ...joinAuth, auth: { username: 'ada', password: 'none' } }) }],
    'smb show': [{}, { results: 'full' }]
  }
}
