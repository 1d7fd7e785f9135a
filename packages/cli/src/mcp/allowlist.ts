import { CommandFlag, prefixOf } from '@cephwire/commands/argparse'
import type { ArgValue, CommandDescription } from '@cephwire/commands/argparse'
import type { CommandObject } from '@cephwire/commands/internal/cli'

/*
  Allowlist of the commands that an AI assistant may run. No other file makes this decision.

  A command must be described as read-only by the cluster and be listed below. The read-only flag alone is not enough:
  mgr modules also set it on commands that modify state (`balancer execute`, `telemetry enable channel`,
  `orch device replace`) or print secrets (`orch certmgr key get`, `restful list-keys`, `influx config-show`).
  Unreviewed commands are therefore denied.

  The list covers Pacific, Reef and Tentacle. It excludes commands that:
  - can print secrets: config-key, auth, the config history, NFS and SMB exports, monitor ops (which contain other
    clients' commands), and user-defined subvolume metadata;
  - modify state or contact services outside the cluster: telemetry, device scrapes, upgrade image lists;
  - open a subvolume, which can make the manager convert a plain directory or an old subvolume on disk: `subvolume info`,
    `subvolume snapshot`, `clone status`, and `snap-schedule` through its argument `subvol`;
  - have binary output: getmap, getcrushmap.
*/

/** Prefixes of the Ceph commands that the MCP server allows, grouped by their first word. */
const permitted: Readonly<Record<string, readonly string[]>> = {
  balancer: ['eval', 'eval-verbose', 'ls', 'pool ls', 'show', 'status', 'status detail'],
  config: ['dump', 'generate-minimal-conf', 'get', 'help', 'ls', 'show'],
  crash: ['info', 'ls', 'ls-new', 'stat'],
  device: ['get-health-metrics', 'info', 'ls', 'ls-by-daemon', 'ls-by-host', 'ls-lights'],
  df: [''],
  features: [''],
  fs: [
    'compat show',
    'dump',
    'feature ls',
    'get',
    'ls',
    'lsflags',
    'perf stats',
    'status',
    'snapshot mirror daemon status',
    'volume info',
    'volume ls',
    'subvolume exist',
    'subvolume ls',
    'subvolumegroup exist',
    'subvolumegroup info',
    'subvolumegroup ls',
    'subvolumegroup snapshot ls'
  ],
  fsid: [''],
  health: [''],
  healthcheck: ['history ls'],
  log: ['last'],
  mds: ['compat show', 'count-metadata', 'last-seen', 'metadata', 'ok-to-stop', 'stat', 'versions'],
  mgr: ['count-metadata', 'dump', 'metadata', 'module ls', 'services', 'stat', 'versions'],
  mon: [
    'count-metadata',
    'dump',
    'feature ls',
    'metadata',
    'ok-to-add-offline',
    'ok-to-rm',
    'ok-to-stop',
    'stat',
    'versions'
  ],
  nfs: ['cluster info', 'cluster ls', 'export ls'],
  node: ['ls'],
  'nvme-gw': ['listeners', 'show'],
  orch: ['device ls', 'host ls', 'ls', 'ps', 'status'],
  osd: [
    'blocked-by',
    'blocklist ls',
    'count-metadata',
    'df',
    'dump',
    'find',
    'get-require-min-compat-client',
    'getmaxosd',
    'info',
    'last-stat-seq',
    'ls',
    'ls-tree',
    'map',
    'metadata',
    'numa-status',
    'ok-to-stop',
    'ok-to-upgrade',
    'perf',
    'safe-to-destroy',
    'stat',
    'status',
    'tree',
    'tree-from',
    'utilization',
    'versions',
    'crush class ls',
    'crush class ls-osd',
    'crush dump',
    'crush get-device-class',
    'crush get-tunable',
    'crush ls',
    'crush rule dump',
    'crush rule ls',
    'crush rule ls-by-class',
    'crush show-tunables',
    'crush tree',
    'crush weight-set dump',
    'crush weight-set ls',
    'erasure-code-profile get',
    'erasure-code-profile ls',
    'pool application get',
    'pool autoscale-status',
    'pool availability-status',
    'pool get',
    'pool get threshold',
    'pool get-quota',
    'pool ls',
    'pool stats',
    'pool stretch show',
    'test-reweight-by-pg',
    'test-reweight-by-utilization'
  ],
  pg: ['debug', 'dump', 'dump_stuck', 'ls', 'ls-by-osd', 'ls-by-pool', 'ls-by-primary', 'map', 'stat'],
  progress: ['', 'json'],
  quorum_status: [''],
  rbd: [
    'mirror snapshot schedule list',
    'mirror snapshot schedule status',
    'perf image counters',
    'perf image stats',
    'task list',
    'trash purge schedule list',
    'trash purge schedule status'
  ],
  service: ['dump', 'status'],
  smb: ['cluster ls', 'share ls'],
  status: [''],
  'time-sync-status': [''],
  versions: ['']
}

const prefixes: ReadonlySet<string> = new Set(
  Object.entries(permitted).flatMap(([first, rests]) => rests.map(rest => `${first} ${rest}`.trimEnd()))
)

/** Ceph commands that print config option values. The MCP server redacts possible secrets in their output. */
export const settingsCommands: ReadonlySet<string> = new Set(['config dump', 'config get', 'config show'])

/**
 * Argument values that the MCP server forces on certain Ceph commands to keep secrets out of their output, keyed by
 * command prefix. The AI assistant cannot override them.
 */
const forcedArguments: Readonly<Record<string, Readonly<Record<string, ArgValue>>>> = {
  // The audit log contains other clients' commands, including the values that they set.
  'log last': { channel: 'cluster' },
  'nfs export ls': { detailed: false },
  // JSON and exported output include service specs, which contain private keys and passwords.
  'orch ls': { export: false, format: 'plain' },
  'orch ps': { format: 'plain' }
}

/**
 * Returns whether the MCP server may run a Ceph command. The command must be allowlisted and read-only, and must not be
 * obsolete.
 */
export function isPermitted({ sig, perm, flags }: CommandDescription): boolean {
  return perm === 'r' && (flags & CommandFlag.Obsolete) === 0 && prefixes.has(prefixOf(sig).join(' '))
}

/**
 * Checks a Ceph command against the MCP server's allowlist.
 * @returns the reason for a refusal, or else the command to run, with any arguments added that keep secrets out of its
 *   output
 */
export function permit(
  command: CommandObject,
  description: CommandDescription,
  format?: string
): { readonly command: CommandObject } | { readonly refused: string } {
  const prefix = prefixOf(description.sig).join(' ')
  if (!isPermitted(description)) {
    return {
      refused:
        `"${prefix}" is not allowed: this server runs only read-only commands that print no secrets. ` +
        'ceph_commands lists them. The user can run other commands in a terminal'
    }
  }
  const own = Object.hasOwn(forcedArguments, prefix) ? forcedArguments[prefix]! : {}
  const input: CommandObject = new Map([...(format === undefined ? [] : [['format', format] as const]), ...command])
  for (const [name, value] of Object.entries(own)) {
    if ((input.get(name) ?? value) !== value) {
      return { refused: `"${prefix}" requires ${name}=${String(value)} here: other values can print secrets` }
    }
  }
  return { command: new Map([...input, ...Object.entries(own)]) }
}
