import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import type { ChildProcess } from 'node:child_process'
import type { Cluster } from '@cephwire/testing/ceph'

/** A long-running child process of Ceph's own `ceph` CLI, such as `ceph -w`. */
export class RunningCeph {
  readonly #child: ChildProcess
  #stdout = ''
  #stderr = ''

  constructor(cluster: Cluster, args: readonly string[]) {
    const root = join(process.env['CEPH_RELEASES_DIR'] ?? '/var/lib/ceph-releases', cluster.release)
    const inside = cluster.dir.startsWith(root) ? ['chroot', root] : []
    const conf = join(inside.length === 0 ? cluster.dir : cluster.dir.slice(root.length), 'daemons.conf')
    const [program, ...rest] = [...inside, 'ceph', '-c', conf, ...args]
    // Runs in its own process group, so that a ^C for the test runner does not reach it.
    this.#child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'pipe'], detached: true })
    this.#child.stdout!.on('data', (chunk: Buffer) => (this.#stdout += chunk.toString()))
    this.#child.stderr!.on('data', (chunk: Buffer) => (this.#stderr += chunk.toString()))
  }

  get stdout(): string {
    return this.#stdout
  }

  get stderr(): string {
    return this.#stderr
  }

  /** Sends SIGINT to the process and returns its exit code. */
  async interrupt(): Promise<number | null> {
    const ended = this.#child.exitCode === null ? once(this.#child, 'close') : undefined
    this.#child.kill('SIGINT')
    const killTimer = setTimeout(() => this.#child.kill('SIGKILL'), 10_000)
    await ended
    clearTimeout(killTimer)
    return this.#child.exitCode
  }
}
