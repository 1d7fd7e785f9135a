import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { closeSync, openSync, readFileSync, rmSync } from 'node:fs'
import { once } from 'node:events'
import type { Duplex } from 'node:stream'

/** Exit code (128 + n for signal n) and output of a program. */
export interface Finished {
  readonly code: number
  readonly stdout: Buffer
  readonly stderr: string
}

/** Options of {@link run}: stdin, timeout in milliseconds, and additional environment variables. */
export interface RunOptions {
  readonly input?: Uint8Array | undefined
  readonly timeout?: number | undefined
  readonly env?: Readonly<Record<string, string>> | undefined
  /** Closes the read end of the program's stdout at once, so that its writes fail with EPIPE. */
  readonly closeStdout?: boolean | undefined
}

const living = new Set<ChildProcess>()
/** Cell for `Atomics.wait()`, which sleeps without yielding to the event loop. */
const nothing = new Int32Array(new SharedArrayBuffer(4))
const directories = new Set<string>()

// Last resort: a test run that exits without stopping its clusters leaves neither daemons nor data.
process.on('exit', () => {
  for (const child of living) child.kill('SIGKILL')
  for (const directory of directories) rmSync(directory, { recursive: true, force: true })
})

/** Kills the child when this process exits. */
export function killOnExit(child: ChildProcess): void {
  living.add(child)
  const gone = (): void => void living.delete(child)
  child.once('exit', gone).once('error', gone)
}

/** Removes the directory when the process exits, unless `forgetDirectory` came first. */
export function rememberDirectory(directory: string): void {
  directories.add(directory)
}

/** Removes the directory now. */
export function removeDirectory(directory: string): void {
  rmSync(directory, { recursive: true, force: true, maxRetries: 3 })
  directories.delete(directory)
}

/** Runs a program to completion. */
export async function run(command: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const env = { ...process.env, ...options.env }
  const child = spawn(command[0]!, command.slice(1), { stdio: ['pipe', 'pipe', 'pipe'], env })
  killOnExit(child)
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  child.stdout.on('data', (chunk: Buffer) => stdout.push(chunk))
  if (options.closeStdout === true) child.stdout.destroy()
  child.stderr.on('data', (chunk: Buffer) => stderr.push(chunk))
  // A program may exit without reading all of its stdin.
  child.stdin.on('error', () => undefined)
  child.stdin.end(options.input)
  using cleanup = new DisposableStack()
  cleanup.use(setTimeout(() => child.kill('SIGKILL'), options.timeout ?? 60_000))
  const [code] = (await once(child, 'close')) as [number | null, string | null]
  return { code: code ?? 137, stdout: Buffer.concat(stdout), stderr: Buffer.concat(stderr).toString() }
}

/** Runs a program to completion and throws if it fails. */
export async function mustRun(command: readonly string[], options: RunOptions = {}): Promise<Finished> {
  const finished = await run(command, options)
  if (finished.code !== 0) {
    throw new Error(
      `${command.join(' ')} ended with ${finished.code}: ${finished.stderr || finished.stdout.toString()}`
    )
  }
  return finished
}

/**
 * Shell script that starts a watchdog and then executes its arguments. The watchdog kills its own process group, which is
 * the daemon's, when the pipe on descriptor 3 closes: also if this process is killed before its exit handler can run. A
 * parent-death signal would not do, since an MDS loses it when it respawns.
 */
const WITH_WATCHDOG = `sh -c 'read _; kill -KILL 0' <&3 & exec "$@" 3<&-`

/** Sends SIGSTOP, and waits until all threads have stopped, which takes a moment on a busy machine. */
export function suspend(child: ChildProcess): void {
  child.kill('SIGSTOP')
  while (/\) [RSD] /.test(readFileSync(`/proc/${child.pid}/stat`, 'latin1'))) Atomics.wait(nothing, 0, 0, 1)
}

/** A daemon in the foreground of its own session, with its output in a file. */
export class Daemon {
  readonly #child: ChildProcess
  readonly #exited: Promise<void>
  /** Starts a new daemon with the same arguments. */
  readonly again: () => Daemon
  #isEnding = false

  constructor(command: readonly string[], output: string) {
    this.again = () => new Daemon(command, output)
    const out = openSync(output, 'a')
    this.#child = spawn('sh', ['-c', WITH_WATCHDOG, 'sh', ...command], {
      stdio: ['ignore', out, out, 'pipe'],
      detached: true
    })
    closeSync(out)
    const pipe = this.#child.stdio[3] as Duplex & { unref(): void }
    pipe.unref()
    this.#child.once('exit', () => pipe.destroy())
    killOnExit(this.#child)
    this.#exited = new Promise(resolve => this.#child.once('exit', () => resolve()).once('error', () => resolve()))
  }

  get pid(): number {
    return this.#child.pid ?? 0
  }

  get running(): boolean {
    return living.has(this.#child)
  }

  /** Calls a function if the daemon dies of SIGSEGV or SIGABRT before `end()`. */
  onCrash(listener: () => void): void {
    this.#child.once('exit', (_code, signal) => {
      if ((signal === 'SIGSEGV' || signal === 'SIGABRT') && !this.#isEnding) listener()
    })
  }

  /** Sends a signal. After SIGSTOP, waits until the daemon has stopped. */
  signal(signal: NodeJS.Signals): void {
    if (!this.running) return
    if (signal === 'SIGSTOP') suspend(this.#child)
    else this.#child.kill(signal)
  }

  /**
   * Terminates the daemon, with SIGKILL after a grace period. Sends SIGCONT first, since a stopped process handles no
   * signal.
   */
  async end(signal: NodeJS.Signals = 'SIGTERM', timeout = 5_000): Promise<void> {
    this.#isEnding = true
    this.signal(signal)
    this.signal('SIGCONT')
    const timer = setTimeout(() => this.signal('SIGKILL'), timeout)
    await this.#exited
    clearTimeout(timer)
  }
}
