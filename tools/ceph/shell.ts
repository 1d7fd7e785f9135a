import type { ChildProcess } from 'node:child_process'
import { spawn } from 'node:child_process'
import { killOnExit } from './process.js'

/**
 * Interactive `ceph` process that reads one command per line and replies in JSON. Starting `ceph` for each command
 * would cost a third of a CPU second each time, while the daemons are starting.
 */
export class Shell {
  readonly #child: ChildProcess
  readonly #closed: Promise<void>
  /** Output of `fsid`, which is sent after each command to mark the end of its output. */
  readonly #mark: string
  #stdout = ''
  #stderr = ''
  #changed = (): void => undefined
  #last: Promise<unknown> = Promise.resolve()

  /** @param command the command line of `ceph`, without a command for the cluster */
  constructor(command: readonly string[], fsid: string) {
    const [program, ...args] = [...command, '--format', 'json']
    this.#child = spawn(program, args, {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, PYTHONUNBUFFERED: '1' }
    })
    killOnExit(this.#child)
    this.#mark = JSON.stringify({ fsid })
    this.#child.stdout!.setEncoding('utf8').on('data', (text: string) => {
      this.#stdout += text
      this.#changed()
    })
    this.#child.stderr!.setEncoding('utf8').on('data', (text: string) => (this.#stderr += text))
    // Writes fail after `ceph` has exited; `ask()` reports the exit.
    this.#child.stdin!.on('error', () => undefined)
    this.#closed = new Promise(resolve => this.#child.once('error', () => resolve()).once('close', () => resolve()))
    void this.#closed.then(() => this.#changed())
  }

  /**
   * Runs a command and returns its JSON output, or an empty object. Throws with the stderr of `ceph` if the command
   * fails.
   */
  async ask(line: string): Promise<Record<string, unknown>> {
    const answer = this.#last.then(() => this.#ask(line))
    this.#last = answer.catch(() => undefined)
    return await answer
  }

  async end(): Promise<void> {
    this.#child.stdin!.end()
    await this.#closed
  }

  /** Ends `ceph` at once, also while it waits for monitors that are down. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL')
    await this.#closed
  }

  async #ask(line: string): Promise<Record<string, unknown>> {
    this.#stdout = this.#stderr = ''
    this.#child.stdin!.write(`${line}\nfsid\n`)
    while (!this.#stdout.includes(this.#mark)) {
      if (this.#child.exitCode !== null || this.#child.signalCode !== null) {
        throw new Error(`ceph exited before it replied to ${line}: ${this.#stderr}`)
      }
      await new Promise<void>(resolve => (this.#changed = resolve))
    }
    if (/^Error/m.test(this.#stderr)) throw new Error(`ceph ${line}: ${this.#stderr}`)
    const text = this.#stdout.slice(0, this.#stdout.indexOf(this.#mark)).trim()
    return JSON.parse(text === '' ? '{}' : text) as Record<string, unknown>
  }
}
