/**
 * The least caps that each public method needs from the monitors, as a service and its rights: `pg r` stands for
 * `mon 'allow service pg r'`. Timeouts and errors name these caps, and a test keeps the table in REFERENCE.md equal to this one.
 */
export const LEAST_CAPS = {
  'ping()': [],
  'keepalive()': [],
  'getConfig()': [],
  'getOsdMaps()': [],
  'watch.monmap()': [],
  'watch.config()': [],
  'getVersion()': ['mon r'],
  'mgrCommand()': ['mon r'],
  'registerService()': ['mon r'],
  "tell('mgr')": ['mon r'],
  "tell('osd.N')": ['mon r', 'osd r'],
  "tell('mds.N')": ['mds r'],
  'statfs()': ['pg r'],
  'getPoolStats(names)': ['pg r'],
  'statfs({ pool: name })': ['pg r', 'osd r'],
  'getPoolStats(ids)': ['pg r', 'osd r'],
  'log()': ['log w', 'mon r'],
  'blocklistAdd()': ['mon r', 'osd rw'],
  'pools.create()': ['osd rw'],
  'pools.remove()': ['osd rw'],
  'pools.createSnapshot()': ['osd rw'],
  'pools.removeSnapshot()': ['osd rw'],
  'pools.createSelfManagedSnapshot()': ['osd rw'],
  'pools.removeSelfManagedSnapshot()': ['osd rw'],
  'pools.listSnapshots()': ['osd r'],
  'getConfig({ entity: osd })': ['osd r'],
  'watch.osdmap()': ['osd r'],
  'watch.mgrmap()': ['mon r'],
  'watch.servicemap()': ['mon r'],
  'watch.health()': ['mon r'],
  'watch.log()': ['mon r'],
  'watch.fsmap()': ['mds r'],
  'watch.fsmapUser()': ['mds r'],
  'watch.mdsmap()': ['mds r'],
  'watch.kv()': ['config-key r']
} as const satisfies Record<string, readonly string[]>

/** Formats entries of {@link LEAST_CAPS} as `ceph auth caps` takes them, such as `mon 'allow service mds r'`. */
export const formatCaps = (caps: readonly string[]): string =>
  `mon '${caps.map(each => `allow service ${each}`).join(', ')}'`
