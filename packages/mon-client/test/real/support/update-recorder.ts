import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from 'chai'
import type { MonClient } from '@cephwire/mon-client'

/** Records osdmap, config-key and cluster log updates, to assert that none was missed or duplicated. */
export class UpdateRecorder {
  readonly #client: MonClient
  readonly #prefix: string
  readonly #reading: Promise<unknown>
  readonly #ending = new AbortController()
  /** Osdmap epochs, in order of arrival. */
  readonly epochs: number[] = []
  /** Versions of the config-key store, in order of arrival. */
  readonly versions: bigint[] = []
  /** Changed keys with their values, in order of arrival. The first update contributes all existing keys. */
  readonly changes: (readonly [key: string, value: string | undefined])[] = []
  /** Cluster log lines, in order of arrival. */
  readonly lines: string[] = []
  #hasLastKey = false

  /** @param prefix config-key prefix to watch; also makes the marker lines in the log unique */
  constructor(client: MonClient, prefix: string) {
    this.#client = client
    this.#prefix = prefix
    const { signal } = this.#ending
    const { watch } = client
    this.#reading = Promise.all([
      this.#readOSDMaps(watch.osdmap({ signal })),
      this.#readKeys(watch.kv(prefix, { signal })),
      this.#readLog(watch.log('info', { channel: 'cluster', signal }))
    ]).catch((error: unknown) => {
      if (error !== signal.reason) throw error
    })
  }

  async #readOSDMaps(updates: ReturnType<MonClient['watch']['osdmap']>): Promise<void> {
    for await (const { maps, incrementals } of updates) {
      this.epochs.push(...[...maps.keys(), ...incrementals.keys()].sort((a, b) => a - b))
    }
  }

  async #readKeys(updates: ReturnType<MonClient['watch']['kv']>): Promise<void> {
    for await (const { version, data } of updates) {
      this.versions.push(version)
      for (const [key, value] of data) {
        if (key === this.#lastKey) this.#hasLastKey = true
        else this.changes.push([key, value === undefined ? undefined : Buffer.from(value).toString()])
      }
    }
  }

  async #readLog(entries: ReturnType<MonClient['watch']['log']>): Promise<void> {
    for await (const { msg, lost } of entries) {
      expect(lost).to.equal(0)
      this.lines.push(msg)
    }
  }

  /** Writes a start marker to the log and waits until all three subscriptions have delivered an update. */
  async begin(): Promise<void> {
    await this.#client.command({ prefix: 'log', logtext: [this.#first] })
    await this.until(() => this.lines.includes(this.#first) && this.epochs.length > 0 && this.versions.length > 0)
  }

  get #first(): string {
    return `begin of ${this.#prefix}`
  }

  get #last(): string {
    return `end of ${this.#prefix}`
  }

  /** End marker for the config-key watcher, whose dedicated session may lag behind the session of the log. */
  get #lastKey(): string {
    return `${this.#prefix}end`
  }

  /** Waits for all updates committed so far, then stops watching. */
  async end(): Promise<void> {
    await this.#client.command({ prefix: 'log', logtext: [this.#last] })
    await this.#client.command({ prefix: 'config-key set', key: this.#lastKey, val: 'end' })
    const { newest } = await this.#client.getVersion('osdmap')
    await this.until(() => this.#hasLastKey && this.lines.includes(this.#last) && this.epochs.at(-1)! >= newest)
    this.#ending.abort()
    await this.#reading
  }

  /** Polls until the condition holds. The test's timeout bounds the wait. */
  async until(condition: () => boolean): Promise<void> {
    while (!condition()) await sleep(5)
  }

  /** Asserts that every osdmap epoch arrived exactly once and in order. */
  expectEveryEpoch(): void {
    const first = this.epochs[0]!
    expect(this.epochs.length).to.be.greaterThan(1)
    expect(this.epochs).to.deep.equal(this.epochs.map((_, i) => first + i))
  }

  /** Asserts that config-key versions arrived once and in order, and that the changes add up to the stored values. */
  async expectEveryKey(): Promise<void> {
    expect(this.versions).to.deep.equal([...new Set(this.versions)].sort((a, b) => (a < b ? -1 : 1)))
    const dump = await this.#client.command({ prefix: 'config-key dump', key: this.#prefix, format: 'json' })
    expect({ ...Object.fromEntries(this.changes), [this.#lastKey]: 'end' }).to.deep.equal(dump.json())
  }

  /** Asserts that the log lines between begin() and end() match the monitors' log exactly. */
  async expectEveryLine(): Promise<void> {
    const last = { prefix: 'log last', num: 100_000, level: 'info', channel: 'cluster', format: 'json' } as const
    const written = (await this.#client.command(last)).json<{ message: string }[]>().map(({ message }) => message)
    const from = (lines: readonly string[]): readonly string[] =>
      lines.slice(lines.indexOf(this.#first), lines.indexOf(this.#last) + 1)
    expect(from(this.lines)).to.deep.equal(from(written))
  }
}
