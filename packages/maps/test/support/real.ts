import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Reader } from '@cephwire/codec'
import { parseJson } from '@cephwire/testing/encoding'
import type { Cluster } from '@cephwire/testing/ceph'

const runFile = promisify(execFile)

/** Returns the root of a release's chroot, or '' if it has none. The cluster directory is under the chroot's /tmp. */
function rootOf({ release, dir }: Cluster): string {
  return release === 'pacific' ? '' : dir.slice(0, dir.lastIndexOf('/tmp/'))
}

/** Returns the cluster directory as seen by Ceph's programs inside the chroot. */
export function innerDir(cluster: Cluster): string {
  return cluster.dir.slice(rootOf(cluster).length)
}

/** Returns the command and arguments that run a Ceph program of the cluster's release. */
export function commandOf(cluster: Cluster, program: string, ...args: string[]): [string, string[]] {
  const root = rootOf(cluster)
  return root === '' ? [program, args] : ['chroot', [root, program, ...args]]
}

/** Runs a `ceph` command and parses its JSON output with exact integers. Rejects if the command fails. */
export async function cephJson<T = unknown>(cluster: Cluster, ...args: string[]): Promise<T> {
  return parseJson(await ceph(cluster, ...args, '--format', 'json')) as T
}

/** Runs a `ceph` command and resolves with its stdout. Rejects if the command fails. */
export async function ceph(cluster: Cluster, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.ceph(args)
  if (code !== 0) throw new Error(`ceph ${args.join(' ')} exited with ${code}: ${stderr}`)
  return stdout.toString()
}

/** Reads a value from the store of mon.a, which must be stopped. */
export async function stored(cluster: Cluster, prefix: string, key: string): Promise<Uint8Array> {
  const store = `${innerDir(cluster)}/mon.a/store.db`
  const get = ['rocksdb', store, 'get', prefix, key, 'out', `${innerDir(cluster)}/stored`]
  await runFile(...commandOf(cluster, 'ceph-kvstore-tool', ...get))
  return new Uint8Array(readFileSync(join(cluster.dir, 'stored')))
}

/**
 * Reads the last five manager reports from the monitor's store, newest first. A new report may have arrived after a
 * dump.
 */
export async function lastReports(cluster: Cluster): Promise<Uint8Array[]> {
  const last = new Reader(await stored(cluster, 'mgrstat', 'last_committed')).u64()
  const reports: Uint8Array[] = []
  for (let version = last; version > 0n && reports.length < 5; version--) {
    reports.push(await stored(cluster, 'mgrstat', String(version)))
  }
  return reports
}
