import { tried } from '../rados/failure.js'
import { printData } from '../rados/job.js'
import { openImage } from './job.js'
import { exportProgress } from './progress.js'
import type { Destination, DestinationOptions, ExportOptions } from '@cephwire/rbd'
import type { Job } from './job.js'

/** `export IMAGE[@SNAP] FILE` */
export async function exportImage(job: Job): Promise<void> {
  const image = await openImage(job)
  const format = job.flags.exportFormat === '2' ? 2 : 1
  // Format 2 covers the image once for each snapshot, and once more for HEAD.
  const passes = format === 2 ? image.snapshots.length + 1 : 1
  await save(job, passes * image.size, 'rbd: export error', (to, options) => image.exportTo(to, { ...options, format }))
}

/** `export-diff IMAGE[@SNAP] FILE [--from-snap SNAP]` */
export async function exportDiff(job: Job): Promise<void> {
  const image = await openImage(job)
  const { fromSnap: from, wholeObject } = job.flags
  await save(job, image.size, 'rbd: export-diff error', (to, options) =>
    image.exportDiffTo(to, { ...options, from, wholeObject })
  )
}

/** @param what begins the message of an error */
async function save(
  job: Job,
  totalBytes: number,
  what: string,
  write: (to: Destination, options: ExportOptions & DestinationOptions) => Promise<void>
): Promise<void> {
  const { io, op, target } = job
  const print = (chunk: Uint8Array): Promise<void> => printData(io, chunk)
  const progress = exportProgress(job, totalBytes)
  const writing = write(target.path === '-' ? print : target.path, {
    ...op,
    progress: progress.show,
    reuseChunks: true
  })
  await progress.until(tried(what, writing))
}
