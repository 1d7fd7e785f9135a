import { tried } from '../rados/failure.js'
import { printData } from '../rados/job.js'
import { openImage } from './job.js'
import type { Destination, ExportOptions } from '@cephwire/rbd'
import type { Job } from './job.js'

/** `export IMAGE[@SNAP] FILE` */
export async function exportImage(job: Job): Promise<void> {
  const image = await openImage(job)
  const format = job.flags.exportFormat === '2' ? 2 : 1
  await save(job, 'rbd: export error', (to, options) => image.exportTo(to, { ...options, format }))
}

/** `export-diff IMAGE[@SNAP] FILE [--from-snap SNAP]` */
export async function exportDiff(job: Job): Promise<void> {
  const image = await openImage(job)
  const { fromSnap: from, wholeObject } = job.flags
  await save(job, 'rbd: export-diff error', (to, options) => image.exportDiffTo(to, { ...options, from, wholeObject }))
}

/** @param what begins the message of an error */
async function save(
  job: Job,
  what: string,
  write: (to: Destination, options: ExportOptions) => Promise<void>
): Promise<void> {
  const { io, op, target } = job
  const print = (chunk: Uint8Array): Promise<void> => printData(io, chunk)
  const progress = progressOf(job)
  const writing = write(target.path === '-' ? print : target.path, { ...op, progress: progress.show })
  await progress.until(tried(what, writing))
}

interface Progress {
  readonly show: (done: number) => void
  /** Says how the work has ended. */
  readonly until: (work: Promise<void>) => Promise<void>
}

/** On stderr if it is a terminal, in the words of `rbd`. */
function progressOf({ flags, io }: Job): Progress {
  if (flags.noProgress === true || io.stderr.isTTY !== true) return { show: () => undefined, until: work => work }
  let shown = 0
  const say = (what: string): unknown => io.stderr.write(`\rExporting image: ${what}`, () => undefined)
  return {
    show(done) {
      const percent = Math.floor(done * 100)
      if (percent > shown) say(`${percent}% complete...`)
      shown = Math.max(shown, percent)
    },
    async until(work) {
      try {
        await work
      } catch (error) {
        say(`${shown}% complete...failed.\n`)
        throw error
      }
      say('100% complete...done.\n')
    }
  }
}
