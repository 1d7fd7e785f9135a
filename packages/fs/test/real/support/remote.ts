/*
  Calls into a child process. Requests and replies are lines of JSON with an id, so several calls can be in flight.
*/
import { once } from 'node:events'
import type { ChildProcessByStdio } from 'node:child_process'
import type { Readable, Writable } from 'node:stream'

export type Request = readonly [id: number, method: string, args: readonly unknown[]]

export interface Reply {
  readonly id: number
  readonly value?: unknown
  readonly error?: { readonly code?: string | undefined; readonly message: string }
}

/** Error code of the calls that the child did not reply to before it exited. */
export const EXITED = 'ERR_CHILD_EXITED'

/** Wraps a Buffer as `{ base64 }`, and returns other values unchanged. */
export const toJson = (value: unknown): unknown =>
  Buffer.isBuffer(value) ? { base64: value.toString('base64') } : value

export const fromJson = (value: unknown): unknown =>
  typeof value === 'object' && value !== null && 'base64' in value ? Buffer.from(String(value.base64), 'base64') : value

export class Remote {
  readonly child: ChildProcessByStdio<Writable, Readable, null>
  readonly #closed: Promise<unknown>
  readonly #pending = new Map<number, (reply: Reply) => void>()
  #lastId = 0

  constructor(child: Remote['child']) {
    this.child = child
    this.#closed = once(child, 'close')
    // Writes fail after the child has exited. call() reports the exit.
    child.stdin.on('error', () => undefined)
    // Unlike readline, this drops the incomplete line that a killed child may leave.
    let rest = ''
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      const lines = (rest + text).split('\n')
      rest = lines.pop()!
      for (const reply of lines.map(line => JSON.parse(line) as Reply)) this.#pending.get(reply.id)!(reply)
    })
    child.once('close', () => this.#pending.forEach((settle, id) => settle(exited(id))))
  }

  async call<T = void>(method: string, ...args: readonly unknown[]): Promise<T> {
    const id = ++this.#lastId
    const { value, error } = await new Promise<Reply>(resolve => {
      if (this.child.exitCode !== null || this.child.signalCode !== null) return resolve(exited(id))
      this.#pending.set(id, resolve)
      this.child.stdin.write(`${JSON.stringify([id, method, args.map(toJson)] satisfies Request)}\n`)
    })
    this.#pending.delete(id)
    if (error !== undefined) throw Object.assign(new Error(`${method}: ${error.message}`), { code: error.code })
    return fromJson(value) as T
  }

  /** Closes the child's stdin and waits for its exit. Kills a child that takes longer than 20 s. */
  async end(): Promise<void> {
    this.child.stdin.end()
    const timer = setTimeout(() => this.child.kill('SIGKILL'), 20_000)
    await this.#closed
    clearTimeout(timer)
  }

  async kill(): Promise<void> {
    this.child.kill('SIGKILL')
    await this.#closed
  }
}

const exited = (id: number): Reply => ({ id, error: { code: EXITED, message: 'the process has exited' } })
