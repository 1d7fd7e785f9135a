import { forEachConcurrent } from '@cephwire/internal'
import { tell } from '../io.js'
import { tried } from '../rados/failure.js'
import { formatBytes } from '../terminal/units.js'
import { answer, ending, missing, openHead, openPool } from './job.js'
import { forEachImage } from './list.js'
import { invalid } from './target.js'
import { textTable } from './text.js'
import type { Image, ListedImage } from '@cephwire/rbd'
import type { Job } from './job.js'

interface Usage {
  readonly name: string
  readonly id: string
  readonly snapshot: string | undefined
  readonly snapshot_id: bigint | undefined
  readonly provisioned_size: number
  readonly used_size: number
}

/** `du [IMAGE[@SNAP]]`: what each snapshot has that the one before had not. */
export async function diskUsage(job: Job): Promise<void> {
  const { rbd, target, flags, op } = job
  if (flags.fromSnap !== undefined && target.image === undefined) throw invalid('image name was not specified')
  await openPool(job)
  const rows = await ending(
    'rbd: du failed',
    (async () => {
      const images: ListedImage[] = []
      for await (const image of rbd.list(target.pool, { ...op, namespace: target.namespace })) {
        if (target.image === undefined || image.name === target.image) images.push(image)
      }
      if (target.image !== undefined && images.length === 0) {
        throw missing(`specified image ${target.image} is not found.`)
      }
      if (target.image !== undefined) return usageOfAll(job, [await openHead(job)])
      return usageOfAll(job, await forEachImage(job, images, image => Promise.resolve(image)))
    })()
  )
  const used = rows.reduce((sum, row) => sum + row.used_size, 0)
  // The snapshots of an image have no room of their own.
  const whole = target.snap === undefined ? rows.filter(({ snapshot }) => snapshot === undefined) : rows
  const provisioned = whole.reduce((sum, row) => sum + row.provisioned_size, 0)
  const totals = target.image === undefined ? { total_provisioned_size: provisioned, total_used_size: used } : {}
  const lines = rows.map(({ name, snapshot, provisioned_size: size, used_size: used }) => [
    ...[snapshot === undefined ? name : `${name}@${snapshot}`, formatBytes(size), formatBytes(used)]
  ])
  const total = lines.length > 1 ? [['<TOTAL>', formatBytes(provisioned), formatBytes(used)]] : []
  await answer(
    job,
    () => ({ images: rows, ...totals }),
    () => textTable([['NAME'], ['PROVISIONED', '>'], ['USED', '>']], [...lines, ...total])
  )
}

async function usageOfAll(job: Job, images: readonly Image[]): Promise<readonly Usage[]> {
  for (const { name } of images.filter(({ features }) => !features.has('fast-diff'))) {
    await tell(job.io, `warning: fast-diff map is not enabled for ${name}. operation may be slow.`)
  }
  const found = new Map<Image, readonly Usage[]>()
  await forEachConcurrent(images, async image => found.set(image, await usageOf(job, image)))
  return images.flatMap(image => found.get(image)!)
}

async function usageOf({ target, flags, op }: Job, image: Image): Promise<readonly Usage[]> {
  const { name, id } = image
  const indexOf = (snap: string): number => {
    const at = image.snapshots.findIndex(({ name }) => name === snap)
    if (at < 0) throw missing('specified snapshot is not found.')
    return at
  }
  const first = flags.fromSnap === undefined ? 0 : indexOf(flags.fromSnap) + 1
  const moments = [...image.snapshots, undefined]
  const end = target.snap === undefined ? moments.length : indexOf(target.snap) + 1
  const rows: Usage[] = []
  for (let i = first; i < end; i++) {
    const snap = moments[i]
    const moment = snap === undefined ? image : image.at(snap.id)
    const wholeObject = flags.exact !== true
    const how = { from: moments[i - 1]?.name, wholeObject, fastDiff: wholeObject, includeParent: false }
    const counted = (async () => {
      let used = 0
      for await (const { length, exists } of moment.diff({ ...op, ...how })) if (exists) used += length
      return used
    })()
    const used = await tried('rbd: failed to iterate diffs', counted)
    const which = { name, id, snapshot: snap?.name, snapshot_id: snap?.id }
    rows.push({ ...which, provisioned_size: moment.size, used_size: used })
  }
  return rows
}
