import { PgState, pgStateName } from '@cephwire/maps'
import { isUsageCurrent, staleReason } from './model.js'
import type { ClusterModel, OsdTree, TreeNode } from './model.js'

/*
  Metrics have the names of Ceph's own exporter, and its labels:
                                             src/pybind/mgr/prometheus/module.py
  But states of placement groups are counted for the whole cluster: monitors do not have them for each pool.
  Where Ceph's name breaks a rule of Prometheus, such as a counter without `_total`, the type is left open.
*/

type Labels = Readonly<Record<string, string | number>>
type Sample = readonly [value: number, labels?: Labels]

const HEALTH: Readonly<Record<string, number>> = { HEALTH_OK: 0, HEALTH_WARN: 1, HEALTH_ERR: 2 }
/** Flags that have a metric of their own, also while they are not set. */
const FLAGS = [
  'noup',
  'nodown',
  'noout',
  'noin',
  'nobackfill',
  'norebalance',
  'norecover',
  'noscrub',
  'nodeep-scrub'
] as const

/**
 * Returns the state of a cluster in the text format of Prometheus, version 0.0.4.
 *
 * If the last health report is 12 s old, the text has only `cephwire_up 0`: an alert can detect missing samples, but not stale
 * ones. For the same reason, usage is omitted if it is that old or no manager is available.
 */
export function formatMetrics(model: ClusterModel, tree?: OsdTree): string {
  const isUp = staleReason(model) === undefined
  const lines = [
    metric('cephwire_up', 'gauge', 'Whether a monitor has reported health in the last 12 s.', [[isUp ? 1 : 0]])
  ]
  if (isUp) lines.push(...healthMetrics(model), ...daemonMetrics(model, tree), ...usageMetrics(model))
  return lines.join('')
}

function healthMetrics({ health }: ClusterModel): string[] {
  if (health === undefined) return []
  const checks = health.checks.map(({ code, severity }): Sample => [1, { name: code, severity }])
  const status = HEALTH[health.status]
  return [
    status === undefined
      ? ''
      : metric('ceph_health_status', 'untyped', 'Health: 0 is OK, 1 is a warning, 2 an error.', [[status]]),
    metric('ceph_health_detail', 'gauge', 'Health checks that have failed.', checks)
  ]
}

function daemonMetrics({ monitors, mgr, osds }: ClusterModel, tree: OsdTree | undefined): string[] {
  const each = leaves(tree?.roots ?? [])
  const ofOsds = (read: (osd: Leaf) => number): Sample[] =>
    each.map(osd => [read(osd), { ceph_daemon: `osd.${osd.id}` }])
  const names = mgr === undefined ? [] : [...(mgr.active === '' ? [] : [mgr.active]), ...mgr.standbys]
  return [
    metric(
      'ceph_mon_quorum_status',
      'gauge',
      'Whether a monitor is in the quorum.',
      monitors.map(({ name, inQuorum }) => [inQuorum ? 1 : 0, { ceph_daemon: `mon.${name}` }])
    ),
    metric(
      'ceph_mon_metadata',
      'untyped',
      'Addresses of the monitors; always 1.',
      monitors.map(({ name, addr }) => [1, { ceph_daemon: `mon.${name}`, public_addr: addr }])
    ),
    metric(
      'ceph_osd_metadata',
      'untyped',
      'Hosts of the OSDs; always 1.',
      each.map(({ id, host }) => [1, { ceph_daemon: `osd.${id}`, hostname: host }])
    ),
    metric(
      'ceph_mgr_status',
      'gauge',
      'Whether a manager is the active one.',
      names.map(name => [name === mgr?.active ? 1 : 0, { ceph_daemon: `mgr.${name}` }])
    ),
    metric(
      'ceph_osd_up',
      'untyped',
      'Whether an OSD is up.',
      ofOsds(({ up }) => (up ? 1 : 0))
    ),
    metric(
      'ceph_osd_in',
      'untyped',
      'Whether an OSD is in.',
      ofOsds(({ weight }) => (weight > 0 ? 1 : 0))
    ),
    metric(
      'ceph_osd_weight',
      'untyped',
      'The part of its data that an OSD gets, from 0 to 1.',
      ofOsds(osd => osd.weight)
    ),
    ...(osds === undefined ? [] : FLAGS.map(flag => flagMetric(flag, osds.flags.includes(flag))))
  ]
}

function flagMetric(flag: string, isSet: boolean): string {
  return metric(`ceph_osd_flag_${flag.replace('-', '_')}`, 'untyped', `Whether the flag ${flag} is set.`, [
    [isSet ? 1 : 0]
  ])
}

function usageMetrics(model: ClusterModel): string[] {
  const { usage } = model
  if (usage === undefined || !isUsageCurrent(model)) return []
  const { pools, recovery } = usage
  const ofPools = (read: (pool: (typeof pools)[number]) => number | undefined): Sample[] =>
    pools.flatMap(pool => {
      const value = read(pool)
      return value === undefined ? [] : [[value, { pool_id: pool.id }] as const]
    })
  const pool = (name: string, help: string, read: (pool: (typeof pools)[number]) => number | undefined): string =>
    metric(`ceph_pool_${name}`, 'untyped', help, ofPools(read))
  const one = (name: string, help: string, value: number): string => metric(`ceph_${name}`, 'gauge', help, [[value]])
  return [
    one('cluster_total_bytes', 'Size of all OSDs.', usage.total),
    one('cluster_total_used_bytes', 'What is used of it.', usage.used),
    metric(
      'ceph_pool_metadata',
      'untyped',
      'Names of the pools; always 1.',
      pools.map(({ id, name }) => [1, { pool_id: id, name }])
    ),
    pool('stored', 'Bytes of data in a pool.', ({ stored }) => stored),
    pool('objects', 'Objects in a pool.', ({ objects }) => objects),
    pool('bytes_used', 'Bytes that a pool takes with all copies.', ({ used }) => used),
    pool('percent_used', 'How full a pool is, from 0 to 1.', ({ usedRatio }) => usedRatio),
    pool('max_avail', 'Bytes that still fit into a pool.', ({ avail }) => avail),
    pool('rd', 'Reads from a pool since it was made.', ({ ioTotals }) => ioTotals.reads),
    pool('rd_bytes', 'Bytes read from a pool since it was made.', ({ ioTotals }) => ioTotals.readBytes),
    pool('wr', 'Writes to a pool since it was made.', ({ ioTotals }) => ioTotals.writes),
    pool('wr_bytes', 'Bytes written to a pool since it was made.', ({ ioTotals }) => ioTotals.writeBytes),
    metric(
      'ceph_pg_total',
      'untyped',
      'Placement groups of a pool.',
      ofPools(({ pgs }) => pgs)
    ),
    ...pgMetrics(usage.states),
    one('num_objects_degraded', 'Copies of objects that are missing.', recovery.degraded),
    one(
      'num_objects_misplaced',
      'Copies of objects that are in another place than they should be.',
      recovery.misplaced
    ),
    one('num_objects_unfound', 'Objects of which no copy is found.', recovery.unfound)
  ]
}

/** A placement group in the state `active+clean` counts for both words. */
function pgMetrics(states: readonly (readonly [state: string, count: number])[]): string[] {
  const counts = new Map(Object.values(PgState).map(bit => [pgStateName(bit), 0]))
  for (const [state, count] of states) {
    for (const word of state.split('+')) counts.set(word, (counts.get(word) ?? 0) + count)
  }
  return [...counts]
    .filter(([word]) => /^[a-z_-]+$/.test(word))
    .map(([word, count]) =>
      metric(`ceph_pg_${word.replaceAll('-', '_')}`, 'gauge', `Placement groups that are ${word}.`, [[count]])
    )
}

type Leaf = Extract<TreeNode, { readonly id: number }> & { readonly host: string }

/** Each OSD once, by its number: it may be in several places of the hierarchy. */
function leaves(nodes: readonly TreeNode[]): Leaf[] {
  const found = new Map<number, Leaf>()
  const visit = (node: TreeNode, host: string): void => {
    if ('id' in node) found.set(node.id, { ...node, host })
    else for (const child of node.children) visit(child, node.type === 'host' ? node.name : host)
  }
  for (const node of nodes) visit(node, '')
  return [...found.values()].sort((a, b) => a.id - b.id)
}

/** Empty if there are no samples. */
function metric(name: string, type: 'gauge' | 'untyped', help: string, samples: readonly Sample[]): string {
  if (samples.length === 0) return ''
  const lines = samples.map(([value, labels = {}]) => {
    const pairs = Object.entries(labels).map(([label, value]) => `${label}="${escaped(String(value))}"`)
    return `${name}${pairs.length === 0 ? '' : `{${pairs.join(',')}}`} ${value}\n`
  })
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')
}
