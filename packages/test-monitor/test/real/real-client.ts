import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareRoot } from '@cephwire/testing/ceph'
import type { Release } from '@cephwire/testing/ceph'
import type { MsMode, TestCluster } from '@cephwire/test-monitor'

/** Lowest exit code of a process that was killed by a signal. */
const KILLED = 128
const MAX_PINGS = 5

/** Exit code and output of a Ceph CLI program. */
export interface ProcessResult {
  readonly code: number
  readonly stdout: string
  readonly stderr: string
}

/** Runs the Ceph CLI programs of one release with a ceph.conf for a test cluster. */
export class RealClient {
  readonly #root: string
  readonly #dir: string
  /** Path of the configuration directory inside the chroot. */
  readonly #inside: string

  private constructor(root: string, dir: string) {
    this.#root = root
    this.#dir = dir
    this.#inside = root === '/' ? dir : dir.slice(root.length)
  }

  /**
   * Creates a client with its own configuration directory.
   * @param keyring keyring text to use instead of the cluster's
   */
  static async create(release: Release, cluster: TestCluster, msMode: MsMode, keyring?: string): Promise<RealClient> {
    prepareRoot(release)
    const releases = process.env['CEPH_RELEASES_DIR'] ?? '/var/lib/ceph-releases'
    const root = release === 'pacific' ? '/' : join(releases, release)
    const dir = await mkdtemp(join(root === '/' ? tmpdir() : join(root, 'tmp'), 'cephwire-'))
    const client = new RealClient(root, dir)
    await cluster.writeConf(dir, { msMode, clientDir: client.#inside })
    if (keyring !== undefined) await writeFile(join(dir, 'keyring'), keyring)
    return client
  }

  remove(): Promise<void> {
    return rm(this.#dir, { recursive: true, force: true })
  }

  /** Runs `ceph`. */
  ceph(args: readonly string[], input?: Uint8Array): Promise<ProcessResult> {
    return this.#run(['ceph', '-c', `${this.#inside}/ceph.conf`, '--connect-timeout', '15', ...args], input)
  }

  /** Runs `rados`. */
  rados(args: readonly string[], input?: Uint8Array): Promise<ProcessResult> {
    return this.#run(['rados', '-c', `${this.#inside}/ceph.conf`, ...args], input)
  }

  /** Runs `rbd`. */
  rbd(args: readonly string[], input?: Uint8Array): Promise<ProcessResult> {
    return this.#run(['rbd', '-c', `${this.#inside}/ceph.conf`, ...args], input)
  }

  /**
   * Runs `ceph ping`, retrying if the process crashes: librados segfaults on about one ping in fifty, with real
   * monitors too.
   */
  async ping(monitor: string): Promise<ProcessResult> {
    for (let tries = 1; ; tries++) {
      const result = await this.ceph(['ping', monitor])
      if (result.code < KILLED || tries === MAX_PINGS) return result
    }
  }

  /** Runs a Python program with the path of the ceph.conf as its first argument. */
  python(program: string): Promise<ProcessResult> {
    return this.#run(['/usr/bin/python3', '-c', program, `${this.#inside}/ceph.conf`])
  }

  /** Starts `ceph` and yields its stdout line by line. */
  async *lines(args: readonly string[], signal: AbortSignal): AsyncGenerator<string, void, undefined> {
    const [program, ...rest] = this.#command(['ceph', '-c', `${this.#inside}/ceph.conf`, ...args])
    const child = spawn(program!, rest, { stdio: ['ignore', 'pipe', 'inherit'], signal, killSignal: 'SIGKILL' })
    child.on('error', () => undefined)
    let text = ''
    for await (const chunk of child.stdout) {
      const lines = (text + String(chunk)).split('\n')
      text = lines.pop()!
      yield* lines
    }
  }

  async #run(command: readonly string[], input?: Uint8Array): Promise<ProcessResult> {
    const [program, ...args] = this.#command(command)
    const child = spawn(program!, args, { stdio: ['pipe', 'pipe', 'pipe'] })
    const timer = setTimeout(() => child.kill('SIGKILL'), 40_000)
    let stdout = ''
    let stderr = ''
    child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString('latin1')))
    child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
    child.stdin.on('error', () => undefined)
    child.stdin.end(input)
    const [code] = (await once(child, 'close')) as [number | null]
    clearTimeout(timer)
    return { code: code ?? KILLED, stdout, stderr }
  }

  #command(command: readonly string[]): string[] {
    return this.#root === '/' ? [...command] : ['chroot', this.#root, ...command]
  }
}
