import { forEachConcurrent } from '@cephwire/internal'
import { RadosFailure, tried } from '../rados/failure.js'
import { tell } from '../io.js'
import { formatBytes } from '../terminal/units.js'
import { answer, ending, explained, isMissing, openPool } from './job.js'
import { invalid } from './target.js'
import { formatTime, textTable } from './text.js'
import type { Pool } from '@cephwire/rados'
import type { Image, ListedImage, TrashedImage } from '@cephwire/rbd'
import type { Job } from './job.js'

async function all<T>(items: AsyncIterable<T>): Promise<readonly T[]> {
  const found: T[] = []
  for await (const item of items) found.push(item)
  return found
}

/** `ls [-l] [POOL[/NAMESPACE]]` */
export const list = (job: Job): Promise<void> => ending('rbd: listing images failed', listImages(job))

async function listImages(job: Job): Promise<void> {
  const { rbd, target, flags, op } = job
  const pool = await openPool(job)
  const images = await all(rbd.list(target.pool, { ...op, namespace: target.namespace }))
  if (flags.long === true) return listLong(job, pool, images)
  const names = images.map(({ name }) => name)
  await answer(
    job,
    () => names,
    () => names.map(name => `${name}\n`).join('')
  )
}

/** An image or a snapshot of it. */
interface Row {
  readonly name: string
  readonly snap?: { readonly id: bigint; readonly name: string; readonly protected: boolean }
  readonly id: string
  readonly size: number
  readonly parent: ParentName | undefined
  readonly lock?: 'exclusive' | 'shared' | undefined
}

async function listLong(job: Job, pool: Pool, images: readonly ListedImage[]): Promise<void> {
  const rows = (await forEachImage(job, images, image => rowsOf(pool, image, job.op))).flat()
  const json = rows.map(({ name, snap, id, size, parent, lock }) => ({
    ...{ image: name, id, snapshot: snap?.name, snapshot_id: snap?.id, size, parent, format: 2 },
    ...{ lock_type: lock, protected: snap === undefined ? undefined : String(snap.protected) }
  }))
  const columns = [['NAME'], ['SIZE', '>'], ['PARENT'], ['FMT', '>'], ['PROT'], ['LOCK']] as const
  const lines = rows.map(({ name, snap, size, parent, lock }) => [
    snap === undefined ? name : `${name}@${snap.name}`,
    formatBytes(size),
    textOf(parent),
    '2',
    snap?.protected === true ? 'yes' : '',
    lock === undefined ? '' : lock === 'shared' ? 'shr' : 'excl'
  ])
  await answer(
    job,
    () => json,
    () => textTable(columns, lines)
  )
}

async function rowsOf(pool: Pool, image: Image, op: Job['op']): Promise<readonly Row[]> {
  const { name, id } = image
  const { lockers, exclusive } = await pool.listLockers(`rbd_header.${id}`, 'rbd_lock', op)
  const lock = lockers.length === 0 ? undefined : exclusive ? 'exclusive' : 'shared'
  const snapshots = image.snapshots.map(async (snap): Promise<Row> => {
    return { name, snap, id, size: snap.size, parent: await parentOf(image.at(snap.id), op) }
  })
  return [{ name, id, size: image.size, parent: await parentOf(image, op), lock }, ...(await Promise.all(snapshots))]
}

/** In the names of JSON. */
interface ParentName {
  readonly pool: string
  readonly pool_namespace: string
  readonly image: string
  readonly snapshot: string
}

async function parentOf(image: Image, op: Job['op']): Promise<ParentName | undefined> {
  const parent = await image.getParent(op)
  if (parent === undefined) return undefined
  return { pool: parent.pool, pool_namespace: parent.namespace, image: parent.name, snapshot: parent.snapshot }
}

const textOf = (parent: ParentName | undefined): string =>
  parent === undefined
    ? ''
    : `${specOf({ ...parent, namespace: parent.pool_namespace, name: parent.image })}@${parent.snapshot}`

/** `rbd/space/disk` */
export const specOf = (image: { readonly pool: string; readonly namespace: string; readonly name: string }): string =>
  [image.pool, image.namespace, image.name].filter(part => part !== '').join('/')

/**
 * Opens several images at a time, and gives the results in their order. One that has gone meanwhile is left out. So is one that
 * cannot be opened, and stderr says why.
 */
export async function forEachImage<T>(
  job: Job,
  images: readonly ListedImage[],
  look: (image: Image) => Promise<T>
): Promise<readonly T[]> {
  const results: (T | undefined)[] = images.map(() => undefined)
  await forEachConcurrent(images.entries(), async ([i, listed]) => {
    results[i] = await withListed(job, listed, look)
  })
  return results.filter(result => result !== undefined)
}

async function withListed<T>(
  { rbd, target, io, op }: Job,
  { id, name }: ListedImage,
  look: (image: Image) => Promise<T>
): Promise<T | undefined> {
  const { pool, namespace } = target
  try {
    // Looking at a clone opens its parent, which may be refused, too.
    const looking = rbd.open(id === '' ? { pool, namespace, name } : { pool, namespace, id }, op).then(look)
    return await explained(`rbd: error opening ${name}`, looking)
  } catch (error) {
    if (!(error instanceof RadosFailure)) throw error
    if (!isMissing(error.cause)) await tell(io, error.message)
    return undefined
  }
}

/** `trash ls [-l] [-a] [POOL[/NAMESPACE]]` */
export async function listTrash(job: Job): Promise<void> {
  const { rbd, target, flags, op } = job
  await openPool(job)
  const listed = all(rbd.listTrash(target.pool, { ...op, namespace: target.namespace }))
  const trashed = await tried('rbd: trash list', listed)
  const images = trashed.filter(({ source }) => flags.all === true || source === 'user')
  if (flags.long !== true) {
    return answer(
      job,
      () => images.map(({ id, name }) => ({ id, name })),
      () => images.map(({ id, name }) => `${id} ${name}\n`).join('')
    )
  }
  const byId = new Map(images.map(image => [image.id, image]))
  const rows = await forEachImage(job, images, async image => {
    const { id, name, source, deletionTime: deleted, defermentEndTime: until } = byId.get(image.id)!
    const status = `${until > new Date() ? 'protected until' : 'expired at'} ${formatTime(until)}`
    const texts = { id, name, source: sourceText(source), deleted_at: formatTime(deleted), status }
    return { ...texts, parent: await parentOf(image, job.op) }
  })
  const columns = [['ID'], ['NAME'], ['SOURCE'], ['DELETED_AT'], ['STATUS'], ['PARENT']] as const
  await answer(
    job,
    () => rows,
    () =>
      textTable(
        columns,
        rows.map(({ parent, ...texts }) => [...Object.values(texts), textOf(parent)])
      )
  )
}

const sourceText = (source: TrashedImage['source']): string => source.replace('-', '_').toUpperCase()

/** `namespace ls [POOL]` */
export async function listNamespaces(job: Job): Promise<void> {
  const { rbd, target, op } = job
  if (target.namespace !== '') throw invalid(`invalid pool '${target.pool}/${target.namespace}'`)
  await openPool(job)
  const listed = await tried('rbd: failed to list namespaces', rbd.listNamespaces(target.pool, op))
  const names = [...listed].sort()
  await answer(
    job,
    () => names.map(name => ({ name })),
    () =>
      textTable(
        [['NAME']],
        names.map(name => [name])
      )
  )
}
