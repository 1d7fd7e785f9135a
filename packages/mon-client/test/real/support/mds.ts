import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ChildProcess } from 'node:child_process'
import type { Cluster } from '@cephwire/testing/ceph'

/** Returns the root of a release's chroot, whose /tmp contains the cluster directory, or '' without a chroot. */
function rootOf({ release, dir }: Cluster): string {
  return release === 'pacific' ? '' : dir.slice(0, dir.lastIndexOf('/tmp/'))
}

/** Runs the `ceph` CLI and returns its stdout. Throws on a non-zero exit code. */
export async function ceph(cluster: Cluster, ...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await cluster.ceph(args)
  if (code !== 0) throw new Error(`ceph ${args.join(' ')} exited with ${code}: ${stderr}`)
  return stdout.toString()
}

/** Time after which `ceph` is killed and run again. It can hang on a new MDS, and has hung in `config rm` under load. */
const CLI_TIMEOUT_MS = 20_000
const KILLED = 137

/** Runs an idempotent `ceph` command, retrying twice if it hangs, and returns its stdout. */
export async function cephWithRetry(cluster: Cluster, ...args: string[]): Promise<string> {
  for (let left = 2; ; left--) {
    const { code, stdout, stderr } = await cluster.ceph(args, { timeout: CLI_TIMEOUT_MS })
    if (code === 0) return stdout.toString()
    if (code !== KILLED || left === 0) throw new Error(`ceph ${args.join(' ')} exited with ${code}: ${stderr}`)
  }
}

/** Starts an MDS daemon, which takes a rank or becomes a standby. */
export async function startMds(cluster: Cluster, name: string): Promise<ChildProcess> {
  const root = rootOf(cluster)
  const inner = cluster.dir.slice(root.length)
  mkdirSync(join(cluster.dir, `mds.${name}`))
  const keyring = `${inner}/mds.${name}/keyring`
  const caps = ['mon', 'allow profile mds', 'mgr', 'allow profile mds', 'osd', 'allow rwx', 'mds', 'allow *']
  await ceph(cluster, 'auth', 'get-or-create', `mds.${name}`, ...caps, '-o', keyring)
  const options = ['-c', `${inner}/daemons.conf`, '-i', name, '--keyring', keyring, '-f']
  if (root === '') return spawn('ceph-mds', options, { stdio: 'ignore' })
  return spawn('chroot', [root, 'ceph-mds', ...options], { stdio: 'ignore' })
}

export async function endProcess(daemon: ChildProcess): Promise<void> {
  if (daemon.exitCode !== null || daemon.signalCode !== null) return
  const exit = once(daemon, 'exit')
  daemon.kill('SIGKILL')
  await exit
}
