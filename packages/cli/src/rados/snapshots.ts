import { tried } from './failure.js'
import { formatOf, formatted } from './format.js'
import { print } from './job.js'
import type { Clone } from '@cephwire/rados'
import type { PoolJob } from './job.js'

const two = (number: number): string => String(number).padStart(2, '0')

/** `2026.12.21 05:27:38`, local */
const stampOf = (time: Date): string =>
  `${time.getFullYear()}.${two(time.getMonth() + 1)}.${two(time.getDate())} ` +
  [time.getHours(), time.getMinutes(), time.getSeconds()].map(two).join(':')

/** `lssnap` */
export async function listPoolSnapshots({ pool, io, op }: PoolJob): Promise<void> {
  const snapshots = await tried(`error listing snapshots of pool ${pool.name}`, pool.listSnapshots(op))
  const lines = snapshots.map(({ id, name, time }) => `${id}\t${name}\t${stampOf(time)}\n`)
  await print(io, `${lines.join('')}${lines.length} snaps\n`)
}

/** `mksnap SNAP` */
export async function makeSnapshot({ pool, words: [name = ''], io, op }: PoolJob): Promise<void> {
  const making = pool.createSnapshot(name, op)
  await tried(`error creating pool ${pool.name} snapshot ${name}`, making)
  await print(io, `created pool ${pool.name} snap ${name}\n`)
}

/** `rmsnap SNAP` */
export async function removeSnapshot({ pool, words: [name = ''], io, op }: PoolJob): Promise<void> {
  const removing = pool.removeSnapshot(name, op)
  await tried(`error removing pool ${pool.name} snapshot ${name}`, removing)
  await print(io, `removed pool ${pool.name} snap ${name}\n`)
}

/** `rollback OBJECT SNAP` */
export async function rollBack({ pool, words: [oid = '', name = ''], io, op }: PoolJob): Promise<void> {
  await tried(`error rolling back pool ${pool.name} to snapshot ${name}`, pool.rollback(oid, name, op))
  await print(io, `rolled back pool ${pool.name} to snapshot ${name}\n`)
}

/** `listsnaps OBJECT`: what is kept of it. */
export async function listClones({ pool, words: [oid = ''], flags, io, op }: PoolJob): Promise<void> {
  const { seq, clones } = await tried(`error listing snap shots ${pool.name}/${oid}`, pool.listClones(oid, op))
  const format = formatOf(flags)
  if (format === undefined) {
    const head = `${oid} (seq:${seq}):\ncloneid\tsnaps\tsize\toverlap\n`
    // The object as it is now has no overlap, and its line ends behind the list.
    return print(io, `${head}${clones.map(lineOf).join('')}\n`)
  }
  const snapshots = await tried(`error listing snapshots of pool ${pool.name}`, pool.listSnapshots(op))
  const names = new Map(snapshots.map(({ id, name }) => [id, name]))
  const json = { name: oid, seq, clones: clones.map(clone => cloneToJson(clone, names)) }
  await print(io, formatted(format, 'object', json))
}

function lineOf({ id, snapshots, size, overlap }: Clone): string {
  const kept = `${id ?? 'head'}\t${snapshots.join(',') || '-'}\t${size}`
  if (id === undefined) return kept
  return `${kept}\t[${overlap.map(({ offset, length }) => `${offset}~${length}`).join(',')}]\n`
}

function cloneToJson({ id, snapshots, size, overlap }: Clone, names: ReadonlyMap<bigint, string>): object {
  const overlaps = overlap.map(({ offset: start, length }) => ({ start, length }))
  return {
    id: id ?? 'head',
    snapshots: snapshots.map(id => ({ id, name: names.get(id) })),
    size,
    ...(id === undefined ? {} : { overlaps })
  }
}
