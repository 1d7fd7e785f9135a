/*
  One random run with some images, from their creation to their removal. It is compared with the model after each step.
*/
import { ignoreErrno } from '@cephwire/rados/internal'
import { Rbd } from '@cephwire/rbd'
import { until } from '@cephwire/testing/async'
import { expect } from 'chai'
import { partsOf, viewsOf } from './client.ts'
import { DATA_POOL, DIRECTORIES, Generator } from './generator.ts'
import { afterRequests, apply, hasFeature, imageOf, resized } from './model.ts'
import type { Pool, Rados } from '@cephwire/rados'
import type { Image } from '@cephwire/rbd'
import type { Peer, Victim, View } from './client.ts'
import type { Step } from './generator.ts'
import type { Action, ImageModel, Job, Model } from './model.ts'

/** The cluster and the clients of a run. */
export interface World {
  /** Client for the test's own reads and commands. */
  readonly rados: Rados
  readonly peer: Peer
  /** Actions after which the peer's own object maps may fail the check. They are then rebuilt, unless we took part in the step. */
  readonly peerFlags: (action: Action) => boolean
  /** Whether the peer's shrink of a clone with a snapshot, even one in the trash, leaves whiteouts that no OSD ever trims. */
  readonly peerLeavesWhiteouts?: boolean
  /** Changes a step so that it avoids the peer's own faults. It must leave the same bytes. */
  readonly adapt?: (step: Step, model: Model) => Step
  /** Starts our process. */
  readonly spawn: () => Promise<Victim>
  /** Maximum time in milliseconds for the OSDs to trim the removed snapshots. */
  readonly trimTimeout: number
}

export interface RunOptions {
  readonly seed: number
  readonly steps: number
  /** Share of the steps in which our process is killed. */
  readonly killRate: number
}

const POOLS = [...new Set(DIRECTORIES.map(directory => directory.split('/')[0]!)), DATA_POOL]
/** Objects that belong to a pool or a namespace, and not to an image. */
const POOL_OBJECTS = /^rbd_(directory|info|namespace|trash|children)$/

/** Error with which a repeated action reports that its first run had taken effect. */
const ALREADY_DONE: Partial<Record<Action['type'], 'ENOENT' | 'EEXIST' | 'EINVAL' | 'EBUSY'>> = {
  createSnapshot: 'EEXIST',
  removeSnapshot: 'ENOENT',
  protectSnapshot: 'EBUSY',
  unprotectSnapshot: 'EINVAL',
  flatten: 'EINVAL',
  enableMaps: 'EINVAL',
  disableMaps: 'EINVAL',
  rename: 'ENOENT',
  trash: 'ENOENT',
  remove: 'ENOENT'
}
/** Actions that another client's open handle would make fail, or outlive. */
const NEEDS_CLOSED: ReadonlySet<Action['type']> = new Set(['rollback', 'rename', 'trash', 'remove'])

/** Socket writes of the last complete run of each action. They scale the point of a kill. */
const sendsOf = new Map<Action['type'], number>()
const DEFAULT_SENDS = 30

const once = (action: Action): Job => ({ actions: [action], keepsOpen: false })

/** Returns the spec of the image that an action creates. */
const createdBy = (action: Action): string | undefined =>
  action.type === 'create' ? action.image : 'layout' in action ? action.to : undefined

const namesOf = (model: Model): string[] => model.map(({ spec, isTrashed }) => (isTrashed ? `trashed ${spec}` : spec))

const expectedViews = ({ snapshots, head }: ImageModel): readonly Omit<View, 'isFlagged'>[] => [
  ...snapshots,
  { name: '', content: head, isProtected: false }
]

/** Throws unless each byte equals that of one of the candidates. Bytes that some candidate lacks are not compared. */
function expectContent(what: string, actual: Buffer, candidates: readonly Buffer[]): void {
  expect(actual.length, `size of ${what}`).to.be.within(
    Math.min(...candidates.map(({ length }) => length)),
    Math.max(...candidates.map(({ length }) => length))
  )
  if (candidates.some(candidate => candidate.equals(actual))) return
  const at = actual.findIndex((byte, i) => candidates.every(candidate => i < candidate.length && candidate[i] !== byte))
  if (at >= 0)
    throw new Error(`${what} has ${actual[at]} at offset ${at}, not ${candidates.map(each => each[at]).join(' or ')}`)
}

/** Creates the namespaces, and allows clones of format 2 by default. The pools must exist. */
export async function prepareCluster(rados: Rados): Promise<void> {
  await rados.mon.command({ prefix: 'osd set-require-min-compat-client', version: 'mimic', yes_i_really_mean_it: true })
  for (const [pool, namespace] of DIRECTORIES.map(directory => directory.split('/'))) {
    if (namespace !== undefined) await new Rbd(rados).createNamespace(pool!, namespace)
  }
}

/**
 * Performs one run.
 * @throws Error with the seed and the steps so far
 */
export async function runModel(world: World, { seed, steps, killRate }: RunOptions): Promise<void> {
  const generator = new Generator(seed, killRate)
  const run = new Run(world, await world.spawn())
  const history: string[] = []
  try {
    while (history.length < steps || run.model.length > 0) {
      const next = history.length < steps ? generator.next(run.model) : generator.nextRemoval(run.model)
      const step = world.adapt?.(next, run.model) ?? next
      history.push(JSON.stringify(step))
      await run.take(step)
    }
    await run.expectNothingLeft()
  } catch (cause) {
    throw new Error(`SEED=${seed}\n${String(cause)}\nafter these steps:\n${history.join('\n')}`, { cause })
  } finally {
    await run.end()
  }
}

const actionsOf = ({ ours, peer }: Step): readonly Action[] => [...(ours?.actions ?? []), ...(peer?.actions ?? [])]

function shrinksClone(model: Model, action: Action): boolean {
  if (action.type !== 'resize') return false
  const { origin, head } = imageOf(model, action.image)
  return origin !== undefined && action.size < head.length
}

class Run {
  model: Model = []
  readonly #world: World
  readonly #rbd: Rbd
  /** Data objects of all images that have had snapshots, by object prefix. */
  readonly #snapshotted = new Map<string, { readonly pool: Pool; readonly count: number }>()
  /** Whether a peer that leaves whiteouts has shrunk a clone. */
  #mayHaveWhiteouts = false
  #ours: Victim

  constructor(world: World, ours: Victim) {
    this.#world = world
    this.#rbd = new Rbd(world.rados)
    this.#ours = ours
  }

  async take(step: Step): Promise<void> {
    const { peer, peerFlags, peerLeavesWhiteouts = false } = this.#world
    const actions = actionsOf(step)
    const before = this.model
    for (const action of actions) {
      const isPeers = step.peer?.actions.includes(action) === true
      this.#mayHaveWhiteouts ||= peerLeavesWhiteouts && isPeers && shrinksClone(this.model, action)
      this.model = apply(this.model, action)
    }
    for (const { type, image } of actions) {
      if (NEEDS_CLOSED.has(type)) await (step.ours ? peer : this.#ours).run(once({ type: 'close', image }))
    }

    let mayBeFlagged = step.ours === undefined && actions.some(peerFlags)
    if (step.killAt !== undefined) {
      const [action] = actions as [Action]
      await this.#kill(step.ours!, step.killAt)
      await this.#verifyInterrupted(before)
      // As with librbd, enabling the maps leaves them invalid until they are rebuilt.
      mayBeFlagged = !(await this.#repeat(action)) && action.type === 'enableMaps'
    } else {
      const [sends] = await Promise.all([step.ours && this.#ours.run(step.ours), step.peer && peer.run(step.peer)])
      if (sends !== undefined && actions.length === 1) sendsOf.set(actions[0]!.type, sends)
      if (step.ours && step.peer) await this.#adoptSnapshot(before, actions)
    }

    for (const image of this.model.filter(({ isTrashed }) => !isTrashed)) {
      const isTouched = !before.includes(image) || actions.some(action => action.image === image.spec)
      if (isTouched && mayBeFlagged && hasFeature(image, 'object-map')) await this.#rebuildIfFlagged(image)
      // An action can reach another image only through a parent.
      if (isTouched || image.origin !== undefined) await this.#verify(image, isTouched)
      if (isTouched) await this.#verifyDiffs(image)
    }
    if (namesOf(this.model).join() !== namesOf(before).join()) await this.#verifyNames()
  }

  /** Waits until the pools have no object of any image and no clone of one, and checks that their indexes are empty. */
  async expectNothingLeft(): Promise<void> {
    let left: string[] = []
    const isEmpty = async (): Promise<boolean> => {
      left = []
      for await (const { pool, oid } of this.#objects()) {
        if (this.#mayHaveWhiteouts && (await ignoreErrno('ENOENT', pool.stat(oid))) === undefined) continue
        if (!POOL_OBJECTS.test(oid)) left.push(`${pool.name}/${oid}`)
        if (!/^rbd_(directory|trash|children)$/.test(oid)) continue
        for await (const key of pool.listOmapKeys(oid)) if (key !== 'state') left.push(`${pool.name}/${oid}: ${key}`)
      }
      return left.length === 0
    }
    // An OSD may list a removed object until its last clone is trimmed.
    await until('no object is left', isEmpty, { timeout: this.#world.trimTimeout, log: () => left.join('\n') })
    // Listings omit an object of which only clones remain. Those stay forever if a snapshot ID has not been released.
    for (const [prefix, { pool, count }] of this.#snapshotted) {
      const oids = Array.from({ length: count }, (_, object) => `${prefix}.${object.toString(16).padStart(16, '0')}`)
      const isTrimmed = async (): Promise<boolean> => {
        const snapSets = await Promise.all(oids.map(oid => ignoreErrno('ENOENT', pool.listClones(oid))))
        left = oids.filter((_, i) => (snapSets[i]?.clones.length ?? 0) > 0)
        return left.length === 0
      }
      await until('no clone is left', isTrimmed, { timeout: this.#world.trimTimeout, log: () => left.join('\n') })
    }
  }

  end(): Promise<void> {
    return this.#ours.destroy()
  }

  /** Kills our process during a job, and starts another. */
  async #kill(job: Job, fraction: number): Promise<void> {
    const { rados, spawn } = this.#world
    const { addr } = this.#ours
    await this.#ours.run(job, Math.floor(fraction * (sendsOf.get(job.actions[0]!.type) ?? DEFAULT_SENDS)))
    this.#ours = await spawn()
    // Stands in for the 30 s after which the OSDs drop the watches of a dead client. Its locks remain.
    await rados.mon.blocklistAdd(addr)
    await rados.listPools()
    const nonce = Number(addr.split('/').at(-1))
    for await (const { pool, oid } of this.#objects()) {
      if (!oid.startsWith('rbd_header.')) continue
      const isUnwatched = async (): Promise<boolean> =>
        (await pool.listWatchers(oid)).every(watcher => watcher.addr.nonce !== nonce)
      await until(`the dead client no longer watches ${oid}`, isUnwatched)
    }
  }

  /** Runs an interrupted action again. Returns false if it had already taken effect. */
  async #repeat(action: Action): Promise<boolean> {
    const created = createdBy(action)
    if (created !== undefined) await this.#ours.run(once({ type: 'abandon', image: created }))
    const code = ALREADY_DONE[action.type]
    try {
      await this.#ours.run(once(action))
      return true
    } catch (error) {
      if (code === undefined || (error as { readonly code?: string }).code !== code) throw error
      return false
    }
  }

  /** Checks that a snapshot that raced with writes has exactly the first of them, and gives the model that content. */
  async #adoptSnapshot(before: Model, actions: readonly Action[]): Promise<void> {
    const write = actions.find(action => action.type === 'write')!
    const name = actions.flatMap(action => (action.type === 'createSnapshot' ? [action.snapshot] : []))[0]
    if (name === undefined) return
    const { content } = (await this.#world.peer.inspect(write.image, false)).find(view => view.name === name)!
    const { head } = imageOf(before, write.image)
    const states = [head, ...write.requests.map((_, i) => afterRequests(head, write.requests.slice(0, i + 1)))]
    if (!states.some(state => state.equals(content))) throw new Error(`${write.image}@${name} has a torn or late write`)
    this.model = this.model.map(image => {
      return { ...image, snapshots: image.snapshots.map(each => (each.name === name ? { ...each, content } : each)) }
    })
  }

  async #rebuildIfFlagged({ spec }: ImageModel): Promise<void> {
    const views = await this.#world.peer.inspect(spec, true)
    if (views.some(({ isFlagged }) => isFlagged)) await this.#ours.run(once({ type: 'rebuildMaps', image: spec }))
  }

  /** Checks the snapshots, the bytes and the object maps of an image, as the peer sees them. */
  async #verify(image: ImageModel, checksMaps: boolean): Promise<void> {
    const views = await this.#world.peer.inspect(image.spec, checksMaps)
    const expected = expectedViews(image)
    const describe = ({ name, isProtected }: (typeof expected)[number]): unknown => ({ name, isProtected })
    expect(views.map(describe), `snapshots of ${image.spec}`).to.deep.equal(expected.map(describe))
    for (const [i, { name, content, isFlagged }] of views.entries()) {
      expectContent(`${image.spec}@${name}`, content, [expected[i]!.content])
      if (isFlagged) throw new Error(`The object map of ${image.spec}@${name} is invalid`)
    }
  }

  /** Checks that each byte is as before or as after an interrupted action, in the images that exist in both states. */
  async #verifyInterrupted(before: Model): Promise<void> {
    for (const old of before) {
      const next = this.model.find(({ spec }) => spec === old.spec)
      if (next === undefined || old.isTrashed || next.isTrashed) continue
      const views = await this.#world.peer.inspect(old.spec, false)
      const expected = [...expectedViews(old), ...expectedViews(next)]
      for (const name of new Set([...expected, ...views].map(({ name }) => name))) {
        const candidates = expected.filter(view => view.name === name).map(({ content }) => content)
        const view = views.find(view => view.name === name)
        if (view?.isRefused === true) continue
        if (view !== undefined) expectContent(`${old.spec}@${name} after the kill`, view.content, candidates)
        else if (candidates.length === 2) throw new Error(`${old.spec}@${name} is missing after the kill`)
      }
    }
  }

  /** Checks that our reads return the model's bytes, and that our diffs lead from each snapshot to the next. */
  async #verifyDiffs(model: ImageModel): Promise<void> {
    const expected = expectedViews(model)
    const image = await this.#rbd.open(model.spec)
    if (image.snapshots.length > 0) await this.#rememberObjects(image)
    if (model.origin === undefined) expect(image.parent, `parent of ${model.spec}`).to.equal(undefined)
    for (const [i, view] of viewsOf(image).entries()) {
      const { name, content } = expected[i]!
      const earlier = expected[i - 1]
      expectContent(`our read of ${model.spec}@${name}`, await view.read(), [content])
      for (const wholeObject of [false, true]) {
        const restored = resized(earlier?.content ?? Buffer.alloc(0), content.length)
        for await (const { offset, length, exists } of view.diff({ from: earlier?.name, wholeObject })) {
          restored.set(exists ? content.subarray(offset, offset + length) : Buffer.alloc(length), offset)
        }
        expectContent(`the ${wholeObject ? 'whole-object' : 'exact'} diff to ${model.spec}@${name}`, restored, [
          content
        ])
      }
    }
  }

  /** Records the data objects that the snapshots of an image can keep. */
  async #rememberObjects(image: Image): Promise<void> {
    const { pool: name, namespace } = partsOf(image.spec)
    const pool = (await this.#world.rados.openPool(image.dataPoolId ?? name)).with({ namespace })
    const known = this.#snapshotted.get(image.objectPrefix)?.count ?? 0
    const count = Math.max(known, ...viewsOf(image).map(({ objectCount }) => objectCount))
    this.#snapshotted.set(image.objectPrefix, { pool, count })
  }

  /** Checks the directories and the trash. */
  async #verifyNames(): Promise<void> {
    const found: string[] = []
    for (const directory of DIRECTORIES) {
      const [pool, namespace = ''] = directory.split('/') as [string, string?]
      for await (const { name } of this.#rbd.list(pool, { namespace })) found.push(`${directory}/${name}`)
      for await (const { name } of this.#rbd.trash.list(pool, { namespace })) found.push(`trashed ${directory}/${name}`)
    }
    expect(found, 'images').to.have.members(namesOf(this.model))
  }

  /** Iterates over the objects of all pools and namespaces. */
  async *#objects(): AsyncGenerator<{ readonly pool: Pool; readonly oid: string }> {
    for (const name of POOLS) {
      const pool = await this.#world.rados.openPool(name)
      for await (const { oid, namespace } of pool.list({ allNamespaces: true }))
        yield { pool: pool.with({ namespace }), oid }
    }
  }
}
