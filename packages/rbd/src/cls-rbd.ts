/*
  Methods of the class `rbd`                 src/cls/rbd/cls_rbd.cc, src/cls/rbd/cls_rbd_types.cc

  Inputs and outputs are values one behind the other. Later releases may append to them.
*/
import { encode, Reader, utimeCodec } from '@cephwire/codec'
import { blob, bool, list, map, record, s64, string, u32, u64, u8, versioned } from '@cephwire/codec/struct'
import type { Codec } from '@cephwire/codec'
import type { Value } from '@cephwire/codec/struct'
import type { OpOptions, Pool, WriteOp } from '@cephwire/rados'

/** CEPH_NOSNAP: the image as it is now. */
export const HEAD = 2n ** 64n - 2n

/** What one method is asked. */
export interface Question<T> {
  readonly method: string
  readonly input: Uint8Array
  readonly output: Pick<Codec<T>, 'decode'>
}

const NOTHING = new Uint8Array(0)

const question =
  <T>(method: string, output: Pick<Codec<T>, 'decode'>) =>
  (): Question<T> => ({ method, input: NOTHING, output })

const questionAt =
  <T>(method: string, output: Pick<Codec<T>, 'decode'>) =>
  (snapshot: bigint): Question<T> => ({ method, input: encode(u64, snapshot), output })

const pageInput = record({ after: string, most: u64 })
/** Entries of one answer. */
export const PAGE = 1024

const questionAfter =
  <T>(method: string, output: Pick<Codec<T>, 'decode'>) =>
  (after: string): Question<T> => ({ method, input: encode(pageInput, { after, most: BigInt(PAGE) }), output })

const HEADER = { v: 1, compat: 1 } as const

/** cls::rbd::ParentImageSpec */
const parentSpec = versioned(HEADER, {
  /** -1 for none. */
  pool: s64,
  namespace: string,
  image: string,
  snapshot: u64
})
export type ParentSpec = Value<typeof parentSpec>

/** Which snapshots there are: those of users, of groups, those that only clones still need, and those of mirrors. */
export const SnapshotKind = { User: 0, Group: 1, Trash: 2, Mirror: 3 } as const

/** cls::rbd::SnapshotInfo */
const snapshotInfo = versioned(HEADER, {
  id: u64,
  /** {@link SnapshotKind} */
  kind: versioned(HEADER, { kind: u32 }),
  name: string,
  size: u64,
  time: utimeCodec,
  clones: u32
})

/** cls::rbd::TrashImageSpec */
const trashedImage = versioned(
  { v: 2, compat: 1 },
  { source: u8, name: string, deleted: utimeCodec, until: utimeCodec, state: u8 }
)

const overlap: Pick<Codec<bigint | undefined>, 'decode'> = {
  decode: r => (bool.decode(r) ? u64.decode(r) : undefined)
}

export const listImages = questionAfter('dir_list', map(string, string))
export const listNamespaces = questionAfter('namespace_list', list(string))
export const listTrash = questionAfter('trash_list', map(string, trashedImage))
export const listMetadata = questionAfter('metadata_list', map(string, blob))
export const getId = question('get_id', string)
export const getSize = questionAt('get_size', record({ order: u8, size: u64 }))
export const getObjectPrefix = question('get_object_prefix', string)
export const getSnapContext = question('get_snapcontext', record({ seq: u64, snaps: list(u64) }))
export const getStripe = question('get_stripe_unit_count', record({ unit: u64, count: u64 }))
export const getDataPool = question('get_data_pool', s64)
export const getParent = question('parent_get', parentSpec)
/** Undefined for an image that had no parent then. */
export const getParentOverlap = questionAt('parent_overlap_get', overlap)
export const getSnapshot = questionAt('snapshot_get', snapshotInfo)
export const getProtection = questionAt('get_protection_status', u8)
export const getFlags = questionAt('get_flags', u64)
export const getFeatures = (): Question<{ readonly all: bigint; readonly needed: bigint }> => ({
  method: 'get_features',
  input: encode(record({ snapshot: u64, readOnly: bool }), { snapshot: HEAD, readOnly: true }),
  output: record({ all: u64, needed: u64 })
})

/** The name of an image, or of a group, in its directory. */
export const getName = (id: string): Question<string> => ({
  method: 'dir_get_name',
  input: encode(string, id),
  output: string
})
export const getTrashed = (id: string): Question<Value<typeof trashedImage>> => ({
  method: 'trash_get',
  input: encode(string, id),
  output: trashedImage
})

/** cls::rbd::MirrorImage */
const mirroredImage = versioned({ v: 2, compat: 1 }, { globalId: string, state: u8, mode: u8 })
export const getMirrored = (id: string): Question<Value<typeof mirroredImage>> => ({
  method: 'mirror_image_get',
  input: encode(string, id),
  output: mirroredImage
})

export const getCreateTimestamp = question('get_create_timestamp', utimeCodec)
export const getAccessTimestamp = question('get_access_timestamp', utimeCodec)
export const getModifyTimestamp = question('get_modify_timestamp', utimeCodec)
/** Fails for an image without the feature `operations`. */
export const getOpFeatures = question('op_features_get', u64)
export const getSnapshotLimit = question('snapshot_get_limit', u64)
/** cls::rbd::GroupSpec; its pool is -1 for none. */
export const getGroup = question('image_group_get', versioned(HEADER, { pool: s64, group: string }))

/** cls::rbd::ChildImageSpec */
const childImage = versioned({ v: 2, compat: 1 }, { pool: s64, image: string, namespace: string })
/** Clones of version 2: the header of their parent knows them. */
export const listChildren = questionAt('children_list', list(childImage))

const oldParent = record({ pool: s64, image: string, snapshot: u64 })
/** Clones of version 1: `rbd_children` of their own pool knows them. */
export const listOldChildren = (parent: Value<typeof oldParent>): Question<readonly string[]> => ({
  method: 'get_children',
  input: encode(oldParent, parent),
  output: list(string)
})

/*
  Methods that change something: the steps of a WriteOp.
*/

/** What one method does. */
export interface Act {
  readonly method: string
  readonly input: Uint8Array
}

const act =
  <T>(method: string, input: Pick<Codec<T>, 'encode'>) =>
  (value: T): Act => ({ method, input: encode(input as Codec<T>, value) })

/** Fails with ENOENT if the directory of a namespace is missing, or in another state. */
export const assertDirectory = act('dir_state_assert', u8)
export const addImage = act('dir_add_image', record({ name: string, id: string }))
export const removeImage = act('dir_remove_image', record({ name: string, id: string }))
export const setId = act('set_id', string)
export const create = act('create', record({ size: u64, order: u8, features: u64, prefix: string, dataPool: s64 }))
export const setStripe = act('set_stripe_unit_count', record({ unit: u64, count: u64 }))
export const setMetadata = act('metadata_set', map(string, blob))
export const setSize = act('set_size', u64)
export const addSnapshot = act(
  'snapshot_add',
  record({ name: string, id: u64, kind: versioned(HEADER, { kind: u32 }) })
)
export const setProtection = act('set_protection_status', record({ snapshot: u64, status: u8 }))
export const attachParent = act('parent_attach', record({ parent: parentSpec, overlap: u64, again: bool }))
export const setOperations = act('op_features_set', record({ features: u64, mask: u64 }))
export const attachChild = act('child_attach', record({ snapshot: u64, child: childImage }))
export const detachChild = act('child_detach', record({ snapshot: u64, child: childImage }))
/** The state is for objects that are added: 0 for those that do not exist. */
export const resizeMap = act('object_map_resize', record({ objects: u64, state: u8 }))
/** From now on the map of the present image says what has changed since the snapshot. */
export const addSnapshotToMap = act('object_map_snap_add', record({}))

/** Adds methods to an operation. */
export const perform = (op: WriteOp, ...acts: readonly Act[]): WriteOp =>
  acts.reduce<unknown>((op, { method, input }) => (op as WriteOp).exec('rbd', method, input), op) as WriteOp

/** Asks several methods about one object: their answers belong together. @throws RadosError */
export async function ask<const Questions extends readonly Question<unknown>[]>(
  pool: Pool,
  oid: string,
  questions: Questions,
  options?: OpOptions
): Promise<{ readonly [At in keyof Questions]: Questions[At] extends Question<infer T> ? T : never }> {
  let op = pool.readOp(oid) as { exec: (...call: [string, string, Uint8Array]) => typeof op; run: RunOp }
  for (const { method, input } of questions) op = op.exec('rbd', method, input)
  const { results } = await op.run(options)
  const answers = questions.map(({ output }, i) => output.decode(new Reader(results[i]!)))
  return answers as unknown as Awaited<ReturnType<typeof ask<Questions>>>
}

type RunOp = (options?: OpOptions) => Promise<{ readonly results: readonly Uint8Array[] }>

/** The entries of all answers, each asked for behind the last of the one before. */
export async function* pages<T>(
  pool: Pool,
  oid: string,
  question: (after: string) => Question<Iterable<T>>,
  keyOf: (entry: T) => string,
  options?: OpOptions
): AsyncGenerator<T, void, undefined> {
  for (let after = '', more = true; more;) {
    const [found] = await ask(pool, oid, [question(after)], options)
    const page = [...found]
    yield* page
    more = page.length >= PAGE
    if (more) after = keyOf(page.at(-1)!)
  }
}
