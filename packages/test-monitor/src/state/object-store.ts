import type { Utime } from '@cephwire/codec'

/** osd_max_object_size */
export const MAX_OBJECT_BYTES = 128 * 1024 * 1024

/** The snapshots for which a write preserves the old content. */
export interface SnapContext {
  readonly seq: bigint
  /** The newest first. */
  readonly snaps: readonly bigint[]
}

/** Where an object is: its name, its namespace, and the locator that it was written with. */
export interface ObjectName {
  readonly pool: bigint
  readonly nspace: string
  readonly key: string
  readonly oid: string
}

/** The content of an object. Snapshots and other objects may share it, so it is replaced and never modified. */
export interface ObjectContent {
  readonly data: Buffer
  readonly mtime: Utime
  readonly xattrs: ReadonlyMap<string, Buffer>
  readonly omap: ReadonlyMap<string, Buffer>
  readonly omapHeader: Buffer
}

/** An older content, kept for snapshots. */
interface KeptClone {
  /** The newest of its snapshots. */
  readonly id: bigint
  /** The newest first. */
  readonly snaps: readonly bigint[]
  readonly content: ObjectContent
}

/** An object with its past. */
export interface StoredObject {
  readonly name: ObjectName
  /** Undefined when it was removed and only its clones are left. */
  readonly head: ObjectContent | undefined
  /** Counts the changes. */
  readonly version: bigint
  /** The newest snapshot that was kept apart. */
  readonly snapSeq: bigint
  /** The oldest first. */
  readonly clones: readonly KeptClone[]
}

const NO_BYTES = Buffer.alloc(0)

export const emptyContent = (mtime: Utime): ObjectContent => ({
  data: NO_BYTES,
  mtime,
  xattrs: new Map(),
  omap: new Map(),
  omapHeader: NO_BYTES
})

/** The objects of a cluster, in memory. All its OSDs share them. */
export class ObjectStore {
  readonly #objects = new Map<string, StoredObject>()
  #version = 0n

  get(name: ObjectName): StoredObject {
    return this.#objects.get(keyOf(name)) ?? { name, head: undefined, version: 0n, snapSeq: 0n, clones: [] }
  }

  /** All that exist now, in no order. */
  in(pool: bigint): readonly StoredObject[] {
    return this.withClones(pool).filter(({ head }) => head !== undefined)
  }

  /** Returns the objects of a pool, including removed objects that snapshots still have. */
  withClones(pool: bigint): readonly StoredObject[] {
    return [...this.#objects.values()].filter(({ name }) => name.pool === pool)
  }

  /** Takes a new content, and keeps the old one for the snapshots that have come since the last change. */
  put(object: StoredObject, head: ObjectContent | undefined, { seq, snaps }: SnapContext): StoredObject {
    const fresh = snaps.filter(snap => snap > object.snapSeq)
    const isKept = object.head !== undefined && fresh.length > 0
    const clones = isKept ? [...object.clones, { id: fresh[0]!, snaps: fresh, content: object.head }] : object.clones
    const snapSeq = seq > object.snapSeq ? seq : object.snapSeq
    const changed = { name: object.name, head, version: ++this.#version, snapSeq, clones }
    if (head === undefined && clones.length === 0) this.#objects.delete(keyOf(object.name))
    else this.#objects.set(keyOf(object.name), changed)
    return changed
  }

  /** Forgets the objects of pools that do not exist any more. */
  retain(pools: ReadonlyMap<bigint, unknown>): void {
    for (const [key, { name }] of this.#objects) if (!pools.has(name.pool)) this.#objects.delete(key)
  }
}

const keyOf = ({ pool, nspace, key, oid }: ObjectName): string => [pool, nspace, key, oid].join('\0')

/** The content in a snapshot: as it is now if nothing has changed since, otherwise that of the oldest clone that is not older. */
export function contentAt({ head, snapSeq, clones }: StoredObject, snapid: bigint): ObjectContent | undefined {
  if (snapid > snapSeq) return head
  const clone = clones.find(({ id }) => id >= snapid)
  return clone?.snaps.includes(snapid) === true ? clone.content : undefined
}
