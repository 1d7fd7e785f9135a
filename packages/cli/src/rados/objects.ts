import { utimeFromMillis } from '@cephwire/codec'
import { ignoreErrno } from '@cephwire/rados'
import { formatLocal } from '../terminal/units.js'
import { openPool } from './pools.js'
import { RadosFailure, tried } from './failure.js'
import { numberOf, print } from './job.js'
import type { ObjectStat } from '@cephwire/rados'
import type { PoolJob } from './job.js'

/** `stat OBJECT`: the time in whole seconds, as `rados` prints it. */
export const stat = (job: PoolJob): Promise<void> => printStat(job, false)

/** `stat2 OBJECT`: the time in microseconds. */
export const stat2 = (job: PoolJob): Promise<void> => printStat(job, true)

async function printStat({ pool, objects, words: [oid = ''], io, op }: PoolJob, isExact: boolean): Promise<void> {
  const { size, mtime, mtimeNsec } = await tried<ObjectStat>(
    ` error stat-ing ${pool.name}/${oid}`,
    objects.stat(oid, op)
  )
  const time = formatLocal({ ...utimeFromMillis(mtime.getTime()), nsec: isExact ? mtimeNsec : 0 })
  await print(io, `${pool.name}/${oid} mtime ${time}, size ${size}\n`)
}

/** `mapext OBJECT`: where it has data, in hexadecimal. */
export async function mapExtents({ pool, words: [oid = ''], io, op }: PoolJob): Promise<void> {
  const asked = pool.readOp(oid).mapExtents({ length: Number.MAX_SAFE_INTEGER }).run(op)
  const [extents] = (await tried(`mapext error on ${pool.name}/${oid}`, asked)).results
  await print(io, extents.map(({ offset, length }) => `${offset.toString(16)}\t${length.toString(16)}\n`).join(''))
}

/** `set-alloc-hint OBJECT SIZE WRITESIZE` */
export async function setAllocHint({ pool, words: [oid = '', size = '', each = ''], op }: PoolJob): Promise<void> {
  const hint = {
    objectSize: numberOf('expected_object_size', size),
    writeSize: numberOf('expected_write_size', each)
  }
  await tried(`error setting alloc-hint ${pool.name}/${oid}`, pool.writeOp(oid).setAllocHint(hint).run(op))
}

/** `truncate OBJECT SIZE` */
export async function truncate({ objects, words: [oid = '', length = ''], op }: PoolJob): Promise<void> {
  const size = numberOf('size', length)
  await tried<unknown>(`error truncating oid ${oid} to ${size}`, objects.truncate(oid, size, op))
}

/** `create OBJECT` */
export async function create({ pool, words: [oid = ''], op }: PoolJob): Promise<void> {
  await tried(`error creating ${pool.name}/${oid}`, pool.writeOp(oid).create({ exclusive: true }).run(op))
}

/** `touch OBJECT [SECONDS]`: the time is counted from 1970. */
export async function touch({ pool, words: [oid = '', seconds], op }: PoolJob): Promise<void> {
  const time = seconds === undefined ? {} : { mtime: new Date(numberOf('timestamp', seconds) * 1000) }
  const made = pool
    .writeOp(oid)
    .create()
    .run({ ...op, ...time })
  await tried(`error touching ${pool.name}/${oid}`, made)
}

/** `rm OBJECT...`: ends at the first that cannot be removed. */
export async function remove({ pool, objects, words, flags, op }: PoolJob): Promise<void> {
  const { namespace = '' } = flags
  for (const oid of words) {
    const name = namespace === '' ? oid : `${namespace}/${oid}`
    const removed = objects.remove(oid, op)
    // For `rados --striper`, a missing object is no error.
    await tried<unknown>(
      `error removing ${pool.name}>${name}`,
      flags.striper === true ? ignoreErrno<unknown>('ENOENT', removed) : removed
    )
  }
}

/** `cp OBJECT [TARGET]`: the target has a namespace and a locator of its own, by default none. */
export async function copy({ rados, pool, words: [oid = '', to], flags, io, op }: PoolJob): Promise<void> {
  const { targetPool, targetNamespace: namespace = '', targetLocator: locator = '' } = flags
  if (to === undefined && [undefined, pool.name].includes(targetPool)) {
    throw new RadosFailure('cannot copy object into itself')
  }
  const target = targetPool === undefined ? pool : await openPool(rados, targetPool, 'target pool', io)
  const name = to ?? oid
  const copied = target.with({ namespace, locator, snapshot: undefined }).copy({ oid, pool }, name, op)
  await tried(`error copying ${pool.name}/${oid} => ${target.name}/${name}`, copied)
}
