import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'chai'
import { MonCommandError, custom } from '@cephwire/mon-client'
import type { CommandReply, MonClient } from '@cephwire/mon-client'

const SENT = 'ceph:mon:request:sent'
const END = 'ceph:mon:request:end'

/**
 * Load generator: concurrent callers that issue commands back to back, each with a reply that identifies its request.
 */
export class Load {
  readonly #client: MonClient
  readonly #callers: Promise<void>[]
  #stopped = false
  /** Number of commands started. */
  started = 0
  /** Number of completed commands per caller. */
  readonly completed: number[]
  /** Tids of the commands that were resent on another session. */
  readonly resent = new Set<bigint>()
  /** Number of times each request in this process was settled, by tid. */
  readonly ends = new Map<bigint, number>()
  /** Config-keys that were written. `lines` holds the log lines. */
  readonly keys: string[] = []
  readonly lines: string[] = []

  constructor(client: MonClient, callers: number) {
    this.#client = client
    subscribe(SENT, this.#onSent)
    subscribe(END, this.#onEnd)
    this.completed = Array.from({ length: callers }, () => 0)
    this.#callers = this.completed.map((_, caller) => this.#call(caller))
  }

  readonly #onSent = (message: unknown): void => {
    const { tid, attempt } = message as { tid: bigint; attempt: number }
    if (attempt > 1) this.resent.add(tid)
  }

  readonly #onEnd = (message: unknown): void => {
    const { tid } = message as { tid: bigint }
    this.ends.set(tid, (this.ends.get(tid) ?? 0) + 1)
  }

  async #call(caller: number): Promise<void> {
    while (!this.#stopped) {
      await this.#runCommand(caller, this.started++)
      this.completed[caller]!++
    }
  }

  /** Resolves when every caller has completed at least one more command. */
  async round(): Promise<void> {
    const before = [...this.completed]
    const all = Promise.all(this.#callers)
    while (this.completed.some((replies, caller) => replies <= before[caller]!)) await Promise.race([all, sleep(5)])
  }

  async #runCommand(caller: number, i: number): Promise<void> {
    const run = (prefix: string, args: Record<string, unknown>): Promise<CommandReply> =>
      this.#client.command(custom({ prefix, ...args }))
    if (caller % 4 === 0) {
      const key = `roll/${i}`
      await run('config-key set', { key, val: `value ${i}` })
      this.keys.push(key)
    } else if (caller % 4 === 1) {
      const addr = `10.0.0.1:0/${i}`
      const { status } = await run('osd blocklist', { blocklistop: 'add', addr })
      expect(status).to.include(addr)
    } else if (caller % 4 === 2) {
      await run('log', { logtext: [`line ${i}`] })
      this.lines.push(`line ${i}`)
    } else {
      const error = await run('osd find', { id: i }).catch((error: unknown) => error)
      expect(error).to.be.instanceOf(MonCommandError)
      expect(error).to.include({ code: 'ENOENT', status: `osd.${i} does not exist` })
    }
  }

  /** Stops the callers and waits for their last replies. Rejects if any command failed. */
  async stop(): Promise<void> {
    this.#stopped = true
    try {
      await Promise.all(this.#callers)
    } finally {
      unsubscribe(SENT, this.#onSent)
      unsubscribe(END, this.#onEnd)
    }
  }
}
