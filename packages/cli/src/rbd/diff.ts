import { tried } from '../rados/failure.js'
import { answer, openImage } from './job.js'
import { textTable } from './text.js'
import type { Job } from './job.js'

/** `diff IMAGE[@SNAP] [--from-snap SNAP]` */
export async function diff(job: Job): Promise<void> {
  const { flags, op } = job
  const image = await openImage(job)
  const how = { ...op, from: flags.fromSnap, wholeObject: flags.wholeObject, fastDiff: flags.wholeObject }
  const listed = (async () => {
    const found: { readonly offset: number; readonly length: number; readonly exists: string }[] = []
    for await (const { offset, length, exists } of image.diff(how)) {
      found.push({ offset, length, exists: String(exists) })
    }
    return found
  })()
  const extents = await tried('rbd: diff error', listed)
  const rows = extents.map(({ offset, length, exists }) => [
    ...[String(offset), String(length), exists === 'true' ? 'data' : 'zero']
  ])
  await answer(
    job,
    () => extents,
    () => textTable([['Offset'], ['Length'], ['Type']], rows)
  )
}
