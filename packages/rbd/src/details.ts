import { utimeToMillis } from '@cephwire/codec'
import * as cls from './cls-rbd.js'
import { headerOf } from './header.js'
import { mirroringOf } from './mirroring.js'
import type { OpOptions, Pool, Rados } from '@cephwire/rados'
import type { Mirroring } from './mirroring.js'

/** What an image has besides its content. */
export interface ImageDetails {
  readonly created: Date
  readonly accessed: Date
  readonly modified: Date
  /** What was done with it that older clients do not know, such as `clone-parent`. */
  readonly opFeatures: readonly string[]
  /** What its object map cannot be used for: `object map invalid`, `fast diff invalid`. */
  readonly flags: readonly string[]
  /** All snapshots, also those that no user has taken. */
  readonly snapshotCount: number
  /** Undefined for no limit. */
  readonly snapshotLimit: bigint | undefined
  /** The group that it belongs to, with its pool. */
  readonly group: { readonly pool: string; readonly name: string } | undefined
  /** Undefined for an image that is not mirrored. */
  readonly mirroring: Mirroring | undefined
}

/** RBD_OPERATION_FEATURE_*: src/include/rbd/features.h */
const OP_FEATURES = ['clone-parent', 'clone-child', 'group', 'snap-trash'] as const
/** RBD_FLAG_*: src/include/rbd/features.h */
const FLAGS = ['object map invalid', 'fast diff invalid'] as const
const NO_LIMIT = 2n ** 64n - 1n

const named = (bits: bigint, names: readonly string[]): readonly string[] =>
  names.filter((_, bit) => (bits & (1n << BigInt(bit))) !== 0n)

/** @param snapshot whose flags are meant */
export async function detailsOf(
  rados: Rados,
  pool: Pool,
  { id, snapshot, hasOperations }: { readonly id: string; readonly snapshot: bigint; readonly hasOperations: boolean },
  options?: OpOptions
): Promise<Omit<ImageDetails, 'snapshotCount'>> {
  const oid = headerOf(id)
  const [created, accessed, modified, flags, limit, group] = await cls.ask(
    pool,
    oid,
    [
      cls.getCreateTimestamp(),
      cls.getAccessTimestamp(),
      cls.getModifyTimestamp(),
      cls.getFlags(snapshot),
      cls.getSnapshotLimit(),
      cls.getGroup()
    ],
    options
  )
  const [operations = 0n] = hasOperations ? await cls.ask(pool, oid, [cls.getOpFeatures()], options) : []
  return {
    created: new Date(utimeToMillis(created)),
    accessed: new Date(utimeToMillis(accessed)),
    modified: new Date(utimeToMillis(modified)),
    opFeatures: named(operations, OP_FEATURES),
    flags: named(flags, FLAGS),
    snapshotLimit: limit === NO_LIMIT ? undefined : limit,
    group: group.pool < 0n ? undefined : await groupOf(rados, group, options),
    mirroring: await mirroringOf(pool, id, options)
  }
}

async function groupOf(
  rados: Rados,
  { pool: id, group }: { readonly pool: bigint; readonly group: string },
  options?: OpOptions
): Promise<ImageDetails['group']> {
  const pool = await rados.openPool(id, options)
  const [name] = await cls.ask(pool, 'rbd_group_directory', [cls.getName(group)], options)
  return { pool: pool.name, name }
}
