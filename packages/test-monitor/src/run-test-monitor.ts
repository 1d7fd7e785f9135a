import { once } from 'node:events'
import { mkdir, rm, rmdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { checkDirectory, CONF_FILES } from './conf.js'
import { createTestCluster } from './test-cluster.js'
import type { TestClusterOptions } from './options.js'

/** What `cephwire test-monitor` runs. */
export interface RunTestMonitorOptions extends Pick<
  TestClusterOptions,
  'monitors' | 'osds' | 'managers' | 'auth' | 'keyType' | 'host' | 'port'
> {
  /** Directory for ceph.conf and keyring. If it does not exist, it exists only while the monitors run. */
  readonly dir: string
  /** Ends the monitors. */
  readonly signal: AbortSignal
  /** Receives one line of JSON when the monitors are ready. */
  readonly print: (line: string) => void
}

/** The line of JSON. */
export interface TestMonitorReady {
  readonly fsid: string
  readonly mon_host: string
  readonly conf: string
  readonly keyring: string
  readonly auth: 'cephx' | 'none'
  /** By rank. */
  readonly monitors: readonly string[]
  readonly note: string
}

/**
 * Runs monitors for other programs until the signal comes, and leaves nothing behind.
 *
 * @throws TestMonitorError when a port is taken, or the directory is that of a real cluster or has files of one
 */
export async function runTestMonitor({ dir, signal, print, ...options }: RunTestMonitorOptions): Promise<void> {
  const place = resolve(dir)
  await checkDirectory(place)
  const cluster = await createTestCluster({ monitors: 1, ...options })
  try {
    const made = await mkdir(place, { recursive: true })
    try {
      const conf = await cluster.writeConf(place)
      const ready: TestMonitorReady = {
        fsid: cluster.fsid,
        mon_host: cluster.monHost,
        conf,
        keyring: join(place, 'keyring'),
        auth: options.auth ?? 'cephx',
        monitors: cluster.monitors.map(({ name }) => name),
        note: 'test monitor: keeps everything in memory, not for data'
      }
      print(JSON.stringify(ready))
      if (!signal.aborted) await once(signal, 'abort')
    } finally {
      await removeConf(place, made)
    }
  } finally {
    await cluster.destroy()
  }
}

/** @param made the topmost directory that was created for `dir`, if any */
async function removeConf(dir: string, made: string | undefined): Promise<void> {
  for (const name of [...CONF_FILES].reverse()) await rm(join(dir, name), { force: true })
  // Not empty when somebody else has put something there: it is theirs.
  if (made === undefined) return
  for (let path = dir; path.startsWith(made); path = dirname(path)) await rmdir(path).catch(() => undefined)
}
