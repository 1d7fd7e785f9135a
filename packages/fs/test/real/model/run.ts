/*
  A run of the model: rounds of random steps on a few files, a snapshot after each round, and the faults of a scenario
  in the middle of the rounds. At the end both clients read all files and snapshots, libcephfs with empty caches.
*/
import { posix } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { createRandom } from '@cephwire/testing/random'
import { expect } from 'chai'
import { ModelFile, STRIPE_UNIT } from './file.ts'
import type { Client } from './client.ts'
import type { Clients, Side } from './file.ts'
import type { Random } from '@cephwire/testing/random'

export interface Scenario<Ours extends Client = Client> {
  /** Connects our client: at the start, and after each loss. */
  connect(): Promise<Ours>
  /** Causes a fault while calls are in flight, and throws unless the fault has happened. */
  fault?(ours: Ours, count: number): Promise<void>
  /** Number of rounds for each fault. Default: 1. */
  readonly period?: number
  /** Error code of our calls after a fault, if the fault is the end of our client. */
  readonly lossCode?: string
  /** Returns whether the MDS has crashed in the last fault. A change in flight then has an unknown outcome: ECONNRESET. */
  hasCrashed?(): boolean
  /** Whether the MDS may have to find sizes from the objects. It gets those of striped files wrong, so there are none. */
  readonly recoversSizes?: boolean
  /** Data pool of the files. Default: that of the file system. */
  readonly pool?: string
  /** With two ranks libcephfs sometimes reports an old size, even if the writer is libcephfs too. */
  readonly hasTwoRanks?: boolean
  /** Whether libcephfs changes the modes of the files, and our client reads their xattrs, while the steps run. */
  readonly touchesAttributes?: boolean
  /** Whether the fault replaces the MDS. */
  readonly failsOver?: boolean
}

export interface RunOptions {
  readonly seed: number
  readonly rounds: number
  readonly fileSystem: string
  /** Directory that the run creates. */
  readonly root: string
  readonly libcephfs: Client
}

const FILES = 4
const STEPS_PER_ROUND = 8
const MAX_SNAPSHOTS = 3
const CALL_TIMEOUT_MS = 60_000
/** Layouts of the two directories: small objects, and stripes over two objects. */
const LAYOUTS = {
  a: `stripe_unit=${STRIPE_UNIT} stripe_count=1 object_size=${STRIPE_UNIT}`,
  b: `stripe_unit=${STRIPE_UNIT} stripe_count=2 object_size=${2 * STRIPE_UNIT}`
}

export class Run<Ours extends Client> implements Clients {
  mayBeEvicted = false
  #faults = 0
  readonly #scenario: Scenario<Ours>
  readonly #options: RunOptions
  readonly #random: Random
  readonly #directories: readonly string[]
  readonly #files: readonly ModelFile[]
  readonly #snapshots: { readonly directory: string; readonly name: string }[] = []
  #ours!: Ours
  #onOurCall = (): void => undefined
  #isRemounted = false

  constructor(scenario: Scenario<Ours>, options: RunOptions) {
    this.#scenario = scenario
    this.#options = options
    this.#random = createRandom(options.seed)
    this.#directories = Object.keys(LAYOUTS).map(name => `${options.root}/${name}`)
    this.#files = Array.from(
      { length: FILES },
      (_, id) => new ModelFile(id, this.#directories, this, createRandom(this.#random.below(2 ** 32)))
    )
  }

  call<T = void>(side: Side, method: string, ...args: readonly unknown[]): Promise<T> {
    if (side === 'cephwire') this.#onOurCall()
    const call = (side === 'cephwire' ? this.#ours : this.#options.libcephfs).call<T>(method, ...args)
    const settled = new AbortController()
    const hang = setTimeout(CALL_TIMEOUT_MS, undefined, { signal: settled.signal }).then(() => {
      throw new Error(`${method} of ${side} hangs`)
    })
    return Promise.race([call, hang]).finally(() => settled.abort())
  }

  get failsOver(): boolean {
    return this.#scenario.failsOver === true
  }

  get touchesAttributes(): boolean {
    return this.#scenario.touchesAttributes === true
  }

  knowsSizes(side: Side): boolean {
    return side === 'cephwire' || this.#scenario.hasTwoRanks !== true || this.#isRemounted
  }

  async run(): Promise<number> {
    this.#ours = await this.#scenario.connect()
    try {
      await this.#create()
      const { period = 1 } = this.#scenario
      for (let round = 0; round < this.#options.rounds; round++) {
        await this.#round(
          this.#scenario.fault !== undefined && round % period === Math.min(period >> 1, this.#options.rounds - 1)
        )
        await this.#snapshot(round)
      }
      await this.#verifyAll()
      return this.#faults
    } finally {
      await this.#ours.end()
    }
  }

  async #create(): Promise<void> {
    const { root } = this.#options
    const pool = this.#scenario.pool === undefined ? '' : ` pool=${this.#scenario.pool}`
    await this.call('cephwire', 'mkdir', root)
    for (const [name, layout] of Object.entries(LAYOUTS)) {
      await this.call('libcephfs', 'mkdir', `${root}/${name}`)
      const chosen = this.#scenario.recoversSizes === true ? layout.replace('count=2', 'count=1') : layout
      await this.call('libcephfs', 'setXattr', `${root}/${name}`, 'ceph.dir.layout', chosen + pool)
      // An MDS does not export an empty directory.
      await this.call('libcephfs', 'mkdir', `${root}/${name}/keep`)
    }
    await this.#eachFile(file => file.writeFile(file.pickSide()))
  }

  /** Runs the steps of all files. With a fault, the steps go on until the fault is over. */
  async #round(hasFault: boolean): Promise<void> {
    const { lossCode } = this.#scenario
    const state = { isFaultOver: !hasFault, hasFailed: false }
    const fault = hasFault ? this.#fault().finally(() => (state.isFaultOver = true)) : undefined
    const steps = this.#eachFile(async file => {
      try {
        for (let i = 0; (i < STEPS_PER_ROUND || !state.isFaultOver) && !state.hasFailed; i++) await file.step()
      } catch (error) {
        if (fault !== undefined && (await this.#isLoss(error, fault))) return
        state.hasFailed = true
        throw error
      }
    })
    // After a failed step the fault may wait for traffic that never comes.
    await Promise.all([steps, fault, this.touchesAttributes && this.#touchAttributesDuring(steps)])
    if (!hasFault || lossCode === undefined) return
    const error = await this.call('cephwire', 'size', this.#options.root).catch((error: unknown) => error)
    expect(error, 'the result of a call after the fault').to.have.property('code', lossCode)
    await this.#ours.end()
    this.#ours = await this.#scenario.connect()
    this.mayBeEvicted = false
    await this.#eachFile(file => file.recover())
  }

  async #touchAttributesDuring(steps: Promise<void>): Promise<void> {
    const state = { isOver: false }
    void Promise.allSettled([steps]).then(() => (state.isOver = true))
    const loops = (['cephwire', 'libcephfs'] as const).map(side =>
      this.#eachFile(async file => {
        while (!state.isOver) await file.touchAttributes(side)
      })
    )
    await Promise.all(loops)
  }

  /** Returns whether an error is the expected result of a fault that ends our client. */
  async #isLoss(error: unknown, fault: Promise<unknown>): Promise<boolean> {
    const { code } = error as NodeJS.ErrnoException
    if (code !== 'ECONNRESET' || this.#scenario.hasCrashed === undefined) {
      return code !== undefined && code === this.#scenario.lossCode
    }
    await fault
    return this.#scenario.hasCrashed()
  }

  /** Starts the fault shortly after one of our next calls. */
  async #fault(): Promise<void> {
    let calls = 1 + this.#random.below(3 * FILES)
    await new Promise<void>(resolve => {
      this.#onOurCall = () => {
        if (--calls === 0) resolve()
      }
    })
    await setTimeout(this.#random.below(4))
    this.#note('the fault begins')
    this.mayBeEvicted = this.#scenario.lossCode === 'ERR_CEPH_FS_EVICTED'
    await this.#scenario.fault!(this.#ours, this.#faults++)
    this.#note('the fault is over')
  }

  /** Creates a snapshot between two writes to each open file, so that sizes are unflushed and snap contexts cached. */
  async #snapshot(round: number): Promise<void> {
    const writers = this.#files.map(({ id }): Side => ((id + round) % 4 === 0 ? 'libcephfs' : 'cephwire'))
    await this.#eachFile(file => file.write(writers[file.id]!))
    // libcephfs sends its size as soon as one rank announces the snapshot. The rank of the file discards that FLUSHSNAP
    // if it has not heard of the snapshot yet. Our sizes stay unflushed.
    if (this.#scenario.hasTwoRanks === true) await this.call('libcephfs', 'syncfs')
    const side = round % 2 === 0 ? 'libcephfs' : 'cephwire'
    // One snap realm for all files. With two clients of libcephfs, too, a snapshot can get a later size after a file
    // that is open has moved to another realm.
    const directory = this.#options.root
    const name = `s${round}`
    this.#note(`${side} createSnapshot ${directory} ${name}`)
    await this.call(side, 'createSnapshot', directory, name)
    this.#snapshots.push({ directory, name })
    for (const { path, content, snapshots } of this.#files) {
      snapshots.set(name, { path: `${directory}/.snap/${name}${path.slice(directory.length)}`, content })
    }
    await this.#awaitSnapMessages()
    await this.#eachFile(file => file.write(writers[file.id]!))
    if (this.#snapshots.length > MAX_SNAPSHOTS) await this.#removeSnapshot(side)
  }

  /**
   * Makes a round trip from each client to the rank of each directory. In CephFS a write lands in a new snapshot until
   * the MDS's message about the snapshot has reached the writer.
   */
  async #awaitSnapMessages(): Promise<void> {
    const trips = this.#directories.flatMap(directory =>
      (['cephwire', 'libcephfs'] as const).map(async side => {
        await this.call(side, 'mkdir', `${directory}/keep/${side}`)
        await this.call(side, 'rmdir', `${directory}/keep/${side}`)
      })
    )
    await Promise.all(trips)
  }

  async #removeSnapshot(side: Side): Promise<void> {
    const { directory, name } = this.#snapshots.splice(this.#random.below(MAX_SNAPSHOTS), 1)[0]!
    await this.#eachFile(async file => {
      await file.verify(file.pickSide(), file.snapshots.get(name))
      file.snapshots.delete(name)
    })
    this.#note(`${side} removeSnapshot ${directory} ${name}`)
    await this.call(side, 'removeSnapshot', directory, name)
  }

  async #verifyAll(): Promise<void> {
    await this.#eachFile(file => file.close('libcephfs').then(() => file.close('cephwire')))
    await this.call('libcephfs', 'mount', this.#options.fileSystem)
    this.#isRemounted = true
    for (const side of ['libcephfs', 'cephwire'] as const) {
      await this.#eachFile(async file => {
        for (const version of [file, ...file.snapshots.values()]) await file.verify(side, version)
      })
      for (const directory of this.#directories) {
        const names = this.#files
          .filter(({ path }) => path.startsWith(directory))
          .map(({ path }) => posix.basename(path))
        expect(await this.call(side, 'readdir', directory), `${directory} for ${side}`).to.deep.equal([
          ...names,
          'keep'
        ])
      }
    }
  }

  /** Runs `work` for all files at the same time. A failure reports the latest calls on its file. */
  async #eachFile(work: (file: ModelFile) => Promise<void>): Promise<void> {
    const works = this.#files.map(file =>
      work(file).catch(async (cause: unknown) => {
        const opinion = await file.verify('cephwire').then(() => 'cephwire reads the right content now', String)
        file.note(opinion)
        throw new Error(
          [`File ${file.id} differs from the model, or a call has failed:`, (cause as Error).message, ...file.log].join(
            '\n'
          ),
          { cause }
        )
      })
    )
    await Promise.all(works)
  }

  #note(line: string): void {
    for (const file of this.#files) file.note(line)
  }
}
