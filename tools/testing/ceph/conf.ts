/** Inputs of the generated ceph.conf. */
export interface ConfInit {
  readonly fsid: string
  /** Monitors' names, in the order of `monHost`. */
  readonly names: readonly string[]
  readonly monHost: string
  readonly auth: 'cephx' | 'none'
  /** Cluster directory, as seen by the process that reads the file. */
  readonly dir: string
  readonly settings: Readonly<Record<string, string>>
}

/** Returns the ceph.conf for a client on the host. */
export function clientConf(init: ConfInit): string {
  return section(init, common(init))
}

/** Manager modules that few tests need: all optional modules of all releases, except iostat. */
const unusedModules = [
  ...['alerts', 'cephadm', 'cli_api', 'dashboard', 'diskprediction_local', 'feedback', 'hello', 'influx', 'insights'],
  ...['k8sevents', 'localpool', 'mds_autoscaler', 'mirroring', 'nfs', 'osd_perf_query', 'osd_support', 'prometheus'],
  ...['restful', 'rgw', 'rook', 'selftest', 'smb', 'snap_schedule', 'stats', 'telegraf', 'test_orchestrator', 'zabbix']
]

/** Settings for OSDs with bluestore, on a sparse file of 16 GiB. */
export const BLUESTORE_SETTINGS: Readonly<Record<string, string>> = {
  osd_objectstore: 'bluestore',
  bluestore_block_size: String(16 * 2 ** 30),
  osd_memory_target: String(2 ** 30),
  // Since Quincy an OSD with bluestore benchmarks its disk at start-up, for mClock.
  osd_mclock_skip_benchmark: 'true'
}

/** Settings for a cluster with MDS daemons. */
export const MDS_SETTINGS: Readonly<Record<string, string>> = {
  mds_cache_memory_limit: String(2 ** 29),
  // Tests replace an MDS with `mds fail`. The monitors must not replace one that is only slow on a busy machine.
  mds_beacon_grace: '60',
  // CephFS needs overwrites in an erasure-coded pool, which monitors otherwise allow only with bluestore.
  mon_debug_no_require_bluestore_for_ec_overwrites: 'true'
}

/** Returns the ceph.conf for the daemons and Ceph's tools. Every path is inside the cluster directory. */
export function daemonConf(init: ConfInit, mgrModules: readonly string[] = []): string {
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
    ['mds_data', `${dir}/mds.$id`],
    // The data does not outlive the test, so low disk space is no reason for a health warning.
    ['mon_data_avail_warn', '1'],
    ['mon_data_avail_crit', '0'],
    ['mon_allow_pool_delete', 'true'],
    // The recommended setting since 14.2.20: a client can reclaim its global_id only with its ticket.
    ['auth_allow_insecure_global_id_reclaim', 'false'],
    // The default of five seconds makes start-up slow, and is not needed on loopback.
    ['mon_election_timeout', '1'],
    // By default Paxos batches changes for up to a second, which would dominate the time of a test's commands.
    ['paxos_propose_interval', '0.05'],
    ['paxos_min_wait', '0.01'],
    // Loading modules takes most of a manager's start-up time. Set mgr_disabled_modules to '' to load all.
    ['mgr_initial_modules', 'iostat'],
    ['mgr_disabled_modules', unusedModules.filter(name => !mgrModules.includes(name)).join(',')],
    ['mgr_tick_period', '1'],
    // All daemons share one clock. Apparent skew is scheduling delay on a busy machine.
    ['mon_clock_drift_allowed', '10'],
    // By default these subsystems format verbose entries for a crash dump, whatever the level of the log file.
    ...['osd', 'bluestore', 'bluefs', 'mds', 'mon', 'paxos', 'auth'].map((name): [string, string] => [
      `debug_${name}`,
      '1/1'
    ]),
    // One host with OSDs that keep their objects in memory.
    ['osd_objectstore', 'memstore'],
    ['memstore_device_bytes', '268435456'],
    ['osd_crush_chooseleaf_type', '0'],
    ['osd_pool_default_size', '1'],
    // The autoscaler splits PGs after a minute, in the middle of a test. In Pacific a PG with one replica may then stay
    // `laggy` and never reply again.
    ['osd_pool_default_pg_autoscale_mode', 'off']
  ])
  return global + QUIET_CLIENTS
}

/**
 * Ceph's tools log only to their log file. On stderr, the log thread would interleave with the messages that tests compare.
 * They have no admin socket, whose path two of them would compete for.
 */
const QUIET_CLIENTS = '[client]\nlog_to_stderr = false\nerr_to_stderr = false\nadmin_socket =\n'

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

/** Formats the [global] section. The caller's settings override the defaults. */
function section(init: ConfInit, ours: readonly (readonly [string, string])[]): string {
  const lines = Object.entries({ ...Object.fromEntries(ours), ...init.settings })
  return ['[global]', ...lines.map(([option, value]) => `${option} = ${value}`), ''].join('\n')
}
