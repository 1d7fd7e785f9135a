import { forEachConcurrent } from '@cephwire/internal'
import { printStderr } from '../../io.js'
import { formatBytes } from '../../terminal/units.js'
import { printResult, withSummaryLine, notFoundError, openHead, openPool, withRbdErrorPrefix } from '../context.js'
import { forEachImage } from './list.js'
import { invalidArgumentError } from '../target.js'
import { textTable } from '../../terminal/text-table.js'
import type { Image, ListedImage } from '@cephwire/rbd'
import type { RbdContext } from '../context.js'

interface Usage {
  readonly name: string
  readonly id: string
  readonly snapshot: string | undefined
  readonly snapshot_id: bigint | undefined
  readonly provisioned_size: number
  readonly used_size: number
}

/**
 * Runs `rbd du [IMAGE[@SNAP]]`, which prints disk usage. Each snapshot, and the HEAD, counts only the data written
 * since the preceding snapshot.
 */
export async function diskUsage(context: RbdContext): Promise<void> {
  const { rbd, target, flags, op } = context
  if (flags.fromSnap !== undefined && target.image === undefined)
    throw invalidArgumentError('image name was not specified')
  await openPool(context)
  const rows = await withSummaryLine(
    'rbd: du failed',
    (async () => {
      const images: ListedImage[] = []
      for await (const image of rbd.list(target.pool, { ...op, namespace: target.namespace })) {
        if (target.image === undefined || image.name === target.image) images.push(image)
      }
      if (target.image !== undefined && images.length === 0) {
        throw notFoundError(`specified image ${target.image} is not found.`)
      }
      if (target.image !== undefined) return usageOfAll(context, [await openHead(context)])
      // An empty read fails for an image that cannot be read, which is then reported and left out.
      const ifReadable = (image: Image): Promise<Image> => image.read({ ...op, length: 0 }).then(() => image)
      return usageOfAll(context, await forEachImage(context, images, ifReadable))
    })()
  )
  const used = rows.reduce((sum, row) => sum + row.used_size, 0)
  // Snapshots do not add to the provisioned size of an image.
  const whole = target.snap === undefined ? rows.filter(({ snapshot }) => snapshot === undefined) : rows
  const provisioned = whole.reduce((sum, row) => sum + row.provisioned_size, 0)
  const totals = target.image === undefined ? { total_provisioned_size: provisioned, total_used_size: used } : {}
  const lines = rows.map(({ name, snapshot, provisioned_size: size, used_size: used }) => [
    snapshot === undefined ? name : `${name}@${snapshot}`,
    formatBytes(size),
    formatBytes(used)
  ])
  const total = lines.length > 1 ? [['<TOTAL>', formatBytes(provisioned), formatBytes(used)]] : []
  await printResult(
    context,
    () => ({ images: rows, ...totals }),
    () => textTable([['NAME'], ['PROVISIONED', '>'], ['USED', '>']], [...lines, ...total])
  )
}

async function usageOfAll(context: RbdContext, images: readonly Image[]): Promise<readonly Usage[]> {
  for (const { name } of images.filter(({ features }) => !features.has('fast-diff'))) {
    await printStderr(context.io, `warning: fast-diff map is not enabled for ${name}. operation may be slow.`)
  }
  const found = new Map<Image, readonly Usage[]>()
  await forEachConcurrent(images, async image => found.set(image, await usageOf(context, image)))
  return images.flatMap(image => found.get(image)!)
}

async function usageOf({ target, flags, op }: RbdContext, image: Image): Promise<readonly Usage[]> {
  const { name, id } = image
  const indexOf = (snap: string): number => {
    const at = image.snapshots.findIndex(({ name }) => name === snap)
    if (at < 0) throw notFoundError('specified snapshot is not found.')
    return at
  }
  const first = flags.fromSnap === undefined ? 0 : indexOf(flags.fromSnap) + 1
  const versions = [...image.snapshots, undefined]
  const end = target.snap === undefined ? versions.length : indexOf(target.snap) + 1
  const rows: Usage[] = []
  for (let i = first; i < end; i++) {
    const snap = versions[i]
    const view = snap === undefined ? image : image.at(snap.id)
    const wholeObject = flags.exact !== true
    const options = { from: versions[i - 1]?.name, wholeObject, fastDiff: wholeObject, includeParent: false }
    const counted = (async () => {
      let used = 0
      for await (const { length, exists } of view.diff({ ...op, ...options })) if (exists) used += length
      return used
    })()
    const used = await withRbdErrorPrefix('rbd: failed to iterate diffs', counted)
    const identity = { name, id, snapshot: snap?.name, snapshot_id: snap?.id }
    rows.push({ ...identity, provisioned_size: view.size, used_size: used })
  }
  return rows
}
