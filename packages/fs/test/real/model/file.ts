/*
  One file of the model, and the random steps in which our client and libcephfs change and read it. The steps of a file
  run one after the other, so its content is known. The steps of different files run at the same time.
*/
import { posix } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { dataOf, truncated, verifyBetween, verifyEqual, written } from './content.ts'
import type { Random } from '@cephwire/testing/random'

export type Side = 'cephwire' | 'libcephfs'

/** The two clients, as a file sees them. */
export interface Clients {
  call<T = void>(side: Side, method: string, ...args: readonly unknown[]): Promise<T>
  /** Whether the sizes that this client reports are exact. */
  knowsSizes(side: Side): boolean
  /** Whether an eviction of our client is under way. Until the client learns of it, it trusts the sizes under its caps. */
  readonly mayBeEvicted: boolean
  /** Whether `touchAttributes()` runs beside the steps. Most steps then make the MDS revoke our Fw for a truncation. */
  readonly touchesAttributes: boolean
  /** Whether the MDS can be replaced during a step. */
  readonly failsOver: boolean
}

/** A file in a snapshot. */
export interface Frozen {
  readonly path: string
  readonly content: Buffer
}

export const STRIPE_UNIT = 64 * 1024
const MAX_FILE_BYTES = 8 * STRIPE_UNIT
/** Delay of our writes in a race. It is longer than a revocation takes, so a cap that is released early is noticed. */
const RACE_DELAY_MS = 30
/** One-way delay of a distant MDS. The write of a race then ends between a revoke and the news of the truncation. */
export const MDS_DELAY_MS = 15
/** Number of adjacent reads, of which our client serves the last two from read-ahead. */
const SEQUENTIAL_READS = 4
const LOG_LINES = 25
const EMPTY: Buffer = Buffer.alloc(0)

export class ModelFile {
  readonly id: number
  path: string
  content = EMPTY
  /** Versions of the file in the snapshots that exist, by snapshot. */
  readonly snapshots = new Map<string, Frozen>()
  /** The latest calls, for the report of a failure. */
  readonly log: string[] = []
  readonly #clients: Clients
  /** The two directories between which the file moves. */
  readonly #directories: readonly string[]
  readonly #openBy = new Set<Side>()
  readonly #random: Random
  /** Sizes that the file has had in the current step or, during an eviction, since the step in which that began. */
  readonly #recentSizes = new Set<number>()
  /** States that the change in flight can leave if it is interrupted. */
  #inFlight: { readonly versions: readonly Buffer[]; readonly newPath?: string; readonly mayVanish?: true } | undefined
  #renames = 0
  #modeChanges = 0

  constructor(id: number, directories: readonly string[], clients: Clients, random: Random) {
    this.id = id
    this.path = `${directories[id % directories.length]!}/${id}`
    this.#directories = directories
    this.#clients = clients
    this.#random = random
  }

  pickSide(): Side {
    return this.#random.below(2) === 0 ? 'cephwire' : 'libcephfs'
  }

  /** Runs one random step. */
  async step(): Promise<void> {
    if (!this.#clients.mayBeEvicted) this.#recentSizes.clear()
    const side = this.pickSide()
    const revokeWeight = this.#clients.touchesAttributes ? 80 : 0
    const steps: readonly (readonly [weight: number, run: () => Promise<void>])[] = [
      [20, () => this.write(side)],
      [12, () => this.#truncate(side).then(() => this.write(this.pickSide()))],
      [4, () => this.#truncate(side)],
      [4, () => this.writeFile(side)],
      [12, () => this.#read(side)],
      [8, () => this.verify(side)],
      [8, () => this.#verifySize(side)],
      [6, () => this.#verifySnapshot(side)],
      [6, () => this.close(side)],
      [2, () => this.#read(side).then(() => this.#call(side, 'fsync', this.id))],
      [3, () => this.#rename(side)],
      [2, () => this.#replace(side)],
      [7, () => this.#raceWithTruncation(side)],
      [4, () => this.#raceOfWrites()],
      [10, () => this.#readSequentially(side)],
      [revokeWeight, () => this.write('cephwire').then(() => this.#truncate('libcephfs'))],
      [revokeWeight, () => this.#raceWithTruncation('cephwire')]
    ]
    let choice = this.#random.below(steps.reduce((sum, [weight]) => sum + weight, 0))
    await steps.find(([weight]) => (choice -= weight) < 0)![1]()
  }

  async write(
    side: Side,
    offset = this.#random.below(Math.min(this.content.length + STRIPE_UNIT, MAX_FILE_BYTES))
  ): Promise<void> {
    const data = this.#data(Math.min(this.#random.below(2) === 0 ? 5000 : 3 * STRIPE_UNIT, MAX_FILE_BYTES - offset))
    await this.#open(side)
    await this.#change([written(this.content, offset, data)], this.#call(side, 'write', this.id, offset, data))
  }

  async writeFile(side: Side): Promise<void> {
    const data = this.#data(MAX_FILE_BYTES / 2)
    await this.#change([EMPTY, data], this.#call(side, 'writeFile', this.path, data))
  }

  async close(side: Side): Promise<void> {
    if (this.#openBy.delete(side)) await this.#call(side, 'close', this.id)
  }

  /**
   * Changes the mode with libcephfs, or reads an xattr with our client. The first revokes a bit of our cap, and the second
   * gets that bit again, with a new seq. Unlike `stat()`, neither makes a writer flush. It may run beside a step.
   */
  async touchAttributes(side: Side): Promise<void> {
    const call =
      side === 'libcephfs'
        ? this.#clients.call(side, 'chmod', this.path, ++this.#modeChanges % 2 === 0 ? 0o644 : 0o664)
        : this.#clients.call(side, 'getXattr', this.path, 'user.missing')
    await call.catch((error: unknown) => {
      // A step may be renaming or replacing the file.
      if (!['ENODATA', 'ENOENT', 'ESTALE'].includes((error as NodeJS.ErrnoException).code!)) throw error
    })
  }

  /** Reads the whole file, or its version in a snapshot, and compares it with the model. */
  async verify(side: Side, { path, content }: Frozen = this): Promise<void> {
    this.#compare(side, path, await this.#call<Buffer>(side, 'readFile', path), content)
  }

  /** Forgets the handle of our lost client, and adopts the outcome of the change that the loss has interrupted. */
  async recover(): Promise<void> {
    this.#openBy.delete('cephwire')
    if (this.#inFlight === undefined) return await this.verify('libcephfs')
    const { versions, newPath, mayVanish } = this.#inFlight
    this.#inFlight = undefined
    for (const path of newPath === undefined ? [this.path] : [this.path, newPath]) {
      const content = await this.#call<Buffer>('libcephfs', 'readFile', path).catch((error: unknown) => {
        if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error
      })
      if (content === undefined) continue
      verifyBetween(`After an interrupted call, ${path}`, content, versions)
      this.path = path
      this.content = content
      return
    }
    if (!mayVanish) throw new Error(`After an interrupted call, ${this.path} is missing`)
    await this.writeFile('libcephfs')
  }

  async #truncate(side: Side, size = this.#newSize()): Promise<void> {
    const call = this.#openBy.has(side)
      ? this.#call(side, 'ftruncate', this.id, size)
      : this.#call(side, 'truncate', this.path, size)
    await this.#change([truncated(this.content, size)], call)
  }

  /** Makes our client read ahead, lets `changer` change the data that follows, and reads on. */
  async #readSequentially(changer: Side): Promise<void> {
    // The MDS counts libcephfs as a writer for seconds after its close, and grants us no Fc meanwhile.
    if (this.#random.below(3) > 0) await this.#replace(changer, 'cephwire')
    const length = 1 + this.#random.below(Math.min(4096, this.content.length >> 4))
    let offset = this.#random.below(this.content.length >> 1)
    const readOn = async (): Promise<void> => {
      for (let i = 0; i < SEQUENTIAL_READS; i++, offset += length) await this.#read('cephwire', offset, length)
    }
    await readOn()
    const truncates = this.#random.below(3) === 0
    if (truncates) await this.#truncate(changer, offset + this.#random.below(length))
    if (!truncates || this.#random.below(2) === 0) await this.write(changer, offset + this.#random.below(2 * length))
    if (this.#random.below(2) === 0) await this.close('libcephfs')
    // Until our client learns of its eviction, it trusts the data that it has read ahead.
    if (!this.#clients.mayBeEvicted) await readOn()
  }

  async #read(
    side: Side,
    offset = this.#random.below(this.content.length + 100),
    length = 1 + this.#random.below(3 * STRIPE_UNIT)
  ): Promise<void> {
    await this.#open(side)
    const actual = await this.#call<Buffer>(side, 'read', this.id, offset, length)
    const ranges = this.#endsFor(side).map(size => truncated(this.content, size).subarray(offset, offset + length))
    this.#compare(side, this.path, actual, ranges.find(range => range.length === actual.length) ?? ranges[0]!, offset)
  }

  async #verifySize(side: Side): Promise<void> {
    const byHandle = this.#random.below(2) === 0 && this.#openBy.has(side)
    const size = await (byHandle
      ? this.#call<number>(side, 'fsize', this.id)
      : this.#call<number>(side, 'size', this.path))
    if (size === this.content.length || !this.#clients.knowsSizes(side)) return
    throw new Error(`For ${side}, ${this.path} has ${size} bytes, not ${this.content.length}`)
  }

  /** Returns the positions at which a client's reads may find the end of the file, the true one first. */
  #endsFor(side: Side): readonly number[] {
    const mayBeStale = side === 'cephwire' && this.#clients.mayBeEvicted
    return [this.content.length, ...(mayBeStale ? this.#recentSizes : [])]
  }

  async #verifySnapshot(side: Side): Promise<void> {
    await this.verify(side, [...this.snapshots.values()][this.#random.below(this.snapshots.size)])
  }

  /** Moves the file to the other directory, which may be on another rank. */
  async #rename(side: Side): Promise<void> {
    // Each name is new. If libcephfs 18 renames a file back to a name that it has cached, it keeps both names in its cache.
    const directory = this.#directories.find(other => other !== posix.dirname(this.path))!
    const path = `${directory}/${this.id}.${++this.#renames}`
    this.#inFlight = { versions: [this.content], newPath: path }
    await this.#call(side, 'rename', this.path, path)
    this.#inFlight = undefined
    this.path = path
  }

  /** Replaces the file with a new inode. */
  async #replace(side: Side, writer = this.pickSide()): Promise<void> {
    await this.close('cephwire')
    await this.close('libcephfs')
    this.#inFlight = { versions: [this.content], mayVanish: true }
    // If a failover follows its unlink, libcephfs 16 keeps the name cached as missing, whichever other client creates it.
    await this.#call(this.#clients.failsOver && writer === 'cephwire' ? writer : side, 'unlink', this.path)
    const data = this.#data(MAX_FILE_BYTES / 2)
    this.#inFlight = { versions: [EMPTY, data], mayVanish: true }
    await this.#call(writer, 'writeFile', this.path, data)
    this.#inFlight = undefined
    this.content = data
  }

  /** Writes to one object while the other client truncates. The result must be that of one of the two orders. */
  async #raceWithTruncation(writer: Side): Promise<void> {
    const other = writer === 'cephwire' ? 'libcephfs' : 'cephwire'
    const offset = this.#random.below(Math.min(this.content.length + STRIPE_UNIT, MAX_FILE_BYTES))
    const data = this.#data(STRIPE_UNIT - (offset % STRIPE_UNIT))
    const size = this.#random.below(offset + 1)
    const [shorter, longer] = [truncated(this.content, size), written(this.content, offset, data)]
    const outcomes = [truncated(longer, size), written(shorter, offset, data)]
    await this.#open(writer)
    // After a change of the mode, our write first asks the MDS whether it has to remove setuid.
    const lead = this.#clients.touchesAttributes ? 2 * MDS_DELAY_MS : 0
    await this.#call('cephwire', 'delayOsds', lead + RACE_DELAY_MS)
    await this.#change(
      [shorter, longer, ...outcomes],
      this.#call(writer, 'write', this.id, offset, data),
      setTimeout(lead + this.#random.below(RACE_DELAY_MS / 3)).then(() =>
        this.#call(other, 'truncate', this.path, size)
      )
    )
    this.#inFlight = { versions: outcomes }
    const judge = this.#clients.knowsSizes('libcephfs') ? this.pickSide() : 'cephwire'
    const actual = await this.#call<Buffer>(judge, 'readFile', this.path)
    this.#inFlight = undefined
    this.content = outcomes.find(({ length }) => length === actual.length) ?? this.content
    verifyEqual(`After a race, for ${judge}, ${this.path}`, actual, this.content)
  }

  /** Writes adjacent ranges with both clients at the same time. */
  async #raceOfWrites(): Promise<void> {
    const [first, second] = [this.#data(STRIPE_UNIT), this.#data(STRIPE_UNIT)]
    const offset = this.#random.below(MAX_FILE_BYTES - 2 * STRIPE_UNIT)
    const side = this.pickSide()
    await this.#open('libcephfs')
    // A write of libcephfs 16 hangs if it begins while its buffers are being revoked. The read waits for that revocation.
    await this.#read('cephwire')
    await this.#change(
      [written(this.content, offset, Buffer.concat([first, second]))],
      this.#call(side, 'write', this.id, offset, first),
      this.#call(side === 'cephwire' ? 'libcephfs' : 'cephwire', 'write', this.id, offset + first.length, second)
    )
  }

  async #open(side: Side): Promise<void> {
    if (this.#openBy.has(side)) return
    await this.#call(side, 'open', this.id, this.path)
    this.#openBy.add(side)
  }

  /** Waits for the calls of a change that passes through `versions` and ends with the last of them. */
  async #change(versions: readonly Buffer[], ...calls: readonly Promise<void>[]): Promise<void> {
    this.#inFlight = { versions: [this.content, ...versions] }
    for (const { length } of this.#inFlight.versions) this.#recentSizes.add(length)
    await Promise.allSettled(calls)
    await Promise.all(calls)
    this.#inFlight = undefined
    this.content = versions.at(-1)!
  }

  #compare(side: Side, path: string, actual: Buffer, expected: Buffer, offset = 0): void {
    const length = this.#clients.knowsSizes(side) ? undefined : Math.min(actual.length, expected.length)
    verifyEqual(`For ${side}, ${path}`, actual.subarray(0, length), expected.subarray(0, length), offset)
  }

  #call<T = void>(side: Side, method: string, ...args: readonly (string | number | Buffer)[]): Promise<T> {
    this.note(`${side} ${method} ${args.map(arg => (Buffer.isBuffer(arg) ? `<${arg.length}>` : arg)).join(' ')}`)
    return this.#clients.call<T>(side, method, ...args)
  }

  note(line: string): void {
    if (this.log.push(`${(performance.now() / 1000).toFixed(3)} ${line}`) > LOG_LINES) this.log.shift()
  }

  /** Returns a size that is zero, smaller than the file, or larger. */
  #newSize(): number {
    const bounds = [0, this.content.length, this.content.length, MAX_FILE_BYTES]
    return this.#random.below(bounds[this.#random.below(bounds.length)]!)
  }

  #data(maxLength: number): Buffer {
    return dataOf(this.#random.below(2 ** 30), 1 + this.#random.below(maxLength))
  }
}
