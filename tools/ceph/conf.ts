/** What ceph.conf is written from. */
export interface ConfInit {
  readonly fsid: string
  /** Monitors' names, in the order of `monHost`. */
  readonly names: readonly string[]
  readonly monHost: string
  readonly auth: 'cephx' | 'none'
  /** The cluster's directory as the reader of this file sees it. */
  readonly dir: string
  readonly settings: Readonly<Record<string, string>>
}

/** The ceph.conf of a client on the host. */
export function clientConf(init: ConfInit): string {
  return section(init, common(init))
}

/** Modules of managers that no test needs, of all releases: those that are not always on, without iostat. */
const unusedModules = [
  ...['alerts', 'cephadm', 'cli_api', 'dashboard', 'diskprediction_local', 'feedback', 'hello', 'influx', 'insights'],
  ...['k8sevents', 'localpool', 'mds_autoscaler', 'mirroring', 'nfs', 'osd_perf_query', 'osd_support', 'prometheus'],
  ...['restful', 'rgw', 'rook', 'selftest', 'smb', 'snap_schedule', 'stats', 'telegraf', 'test_orchestrator', 'zabbix']
]

/** The ceph.conf of the daemons and of Ceph's own tools: every path lies in the cluster's directory. */
export function daemonConf(init: ConfInit): string {
  const { dir } = init
  const global = section(init, [
    ...common(init),
    ['mon_initial_members', init.names.join(',')],
    ['run_dir', `${dir}/run`],
    ['admin_socket', `${dir}/run/$name.asok`],
    ['log_file', `${dir}/log/$name.log`],
    ['mon_cluster_log_to_file', 'false'],
    ['pid_file', ''],
    ['crash_dir', `${dir}/crash`],
    ['mon_data', `${dir}/mon.$id`],
    ['mgr_data', `${dir}/mgr.$id`],
    ['osd_data', `${dir}/osd.$id`],
    // Nothing here outlives a test, so a crowded disk is no reason to warn.
    ['mon_data_avail_warn', '1'],
    ['mon_data_avail_crit', '0'],
    ['mon_allow_pool_delete', 'true'],
    // As every cluster since 14.2.20 should be: a client reclaims its global_id with its ticket or not at all.
    ['auth_allow_insecure_global_id_reclaim', 'false'],
    // On the loopback an answer that takes a second will not come: waiting five makes starting slow.
    ['mon_election_timeout', '1'],
    // A change waits up to a second for more of them, which is most of the time that a test's commands take.
    ['paxos_propose_interval', '0.05'],
    ['paxos_min_wait', '0.01'],
    // A manager loads each module that it finds, which takes most of its start. A setting of '' lets it load all.
    ['mgr_initial_modules', 'iostat'],
    ['mgr_disabled_modules', unusedModules.join(',')],
    ['mgr_tick_period', '1'],
    // All have the same clock: what seems to differ is the time that a busy machine takes.
    ['mon_clock_drift_allowed', '10'],
    // One host with OSDs that keep their objects in memory.
    ['osd_objectstore', 'memstore'],
    ['memstore_device_bytes', '268435456'],
    ['osd_crush_chooseleaf_type', '0'],
    ['osd_pool_default_size', '1'],
    // The autoscaler splits pools after a minute, in the middle of whatever test runs then. In Pacific a placement group
    // with one copy may come out of that as `laggy`, and never answers again.
    ['osd_pool_default_pg_autoscale_mode', 'off']
  ])
  return global + QUIET_CLIENTS
}

/** Ceph's tools log only to their log file. On stderr, the log thread would interleave with the messages that tests compare. */
const QUIET_CLIENTS = '[client]\nlog_to_stderr = false\nerr_to_stderr = false\n'

function common(init: ConfInit): [string, string][] {
  return [
    ['fsid', init.fsid],
    ['mon_host', init.monHost],
    ['keyring', `${init.dir}/keyring`],
    ['auth_cluster_required', init.auth],
    ['auth_service_required', init.auth],
    ['auth_client_required', init.auth]
  ]
}

/** A setting of the caller's takes the place of ours. */
function section(init: ConfInit, ours: readonly (readonly [string, string])[]): string {
  const lines = Object.entries({ ...Object.fromEntries(ours), ...init.settings })
  return ['[global]', ...lines.map(([option, value]) => `${option} = ${value}`), ''].join('\n')
}
