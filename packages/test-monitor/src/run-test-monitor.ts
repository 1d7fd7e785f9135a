import { once } from 'node:events'
import { mkdir, readFile, rm, rmdir } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { checkOptions, optionError } from '@cephwire/internal'
import { checkDirectory, CONF_FILES } from './conf.js'
import { createTestMonitor } from './test-cluster.js'
import { clusterOptionKinds } from './options.js'
import type { TestClusterOptions } from './options.js'
import type { OptionKinds } from '@cephwire/internal'

/** Options of `runTestMonitor()`. The default is one monitor. */
export interface RunTestMonitorOptions extends TestClusterOptions {
  /** Directory for ceph.conf and keyring. If it does not exist, it exists only while the monitors run. */
  readonly dir: string
  /** Stops the cluster. */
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

const runKinds = {
  ...clusterOptionKinds,
  dir: 'string',
  signal: 'signal',
  print: 'function'
} as const satisfies OptionKinds<RunTestMonitorOptions>

/**
 * Runs a cluster for other programs until the signal is aborted, and then removes its files. Implements
 * `cephwire test-monitor`.
 *
 * @throws the signal's reason, once the cluster has stopped
 * @throws TestMonitorError if a port is in use, or the directory belongs to a real cluster
 */
export async function runTestMonitor(init: RunTestMonitorOptions): Promise<never> {
  checkOptions(init, runKinds, 'runTestMonitor')
  for (const option of ['dir', 'signal', 'print'] as const) {
    if ((init as Partial<RunTestMonitorOptions> | undefined)?.[option] !== undefined) continue
    throw optionError('runTestMonitor', { option, message: 'is required', code: 'ERR_INVALID_ARG_TYPE' })
  }
  const { dir, signal, print, ...options } = init
  const directory = resolve(dir)
  await checkDirectory(directory)
  signal.throwIfAborted()
  const cluster = await createTestMonitor(options)
  try {
    const { monHost } = cluster
    const made = await mkdir(directory, { recursive: true })
    try {
      const conf = await cluster.writeConf(directory)
      const ready: TestMonitorReady = {
        fsid: cluster.fsid,
        mon_host: cluster.monHost,
        conf,
        keyring: join(directory, 'keyring'),
        auth: options.auth ?? 'cephx',
        monitors: cluster.monitors.map(({ name }) => name),
        note: 'test monitor: keeps everything in memory, not for data'
      }
      print(JSON.stringify(ready))
      if (!signal.aborted) await once(signal, 'abort')
      throw signal.reason
    } finally {
      await removeConf(directory, made, monHost)
    }
  } finally {
    await cluster.destroy()
  }
}

/**
 * Removes the files, unless another test monitor has replaced them with its own.
 *
 * @param made the topmost directory that was created for `dir`, if any
 */
async function removeConf(dir: string, made: string | undefined, monHost: string): Promise<void> {
  const conf = await readFile(join(dir, 'ceph.conf'), 'utf8').catch(() => '')
  if (conf.includes('mon_host = ') && !conf.includes(`mon_host = ${monHost}\n`)) return
  for (const name of [...CONF_FILES].reverse()) await rm(join(dir, name), { force: true })
  // A directory that has other files stays.
  if (made === undefined) return
  for (let path = dir; path.startsWith(made); path = dirname(path)) await rmdir(path).catch(() => undefined)
}
