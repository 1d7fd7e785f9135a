import { formatRate } from '../terminal/transfer.js'
import type { RbdContext } from './context.js'

interface Progress {
  /** Updates the progress line with the completed fraction of the export, from 0 to 1. */
  readonly show: (fraction: number) => void
  /** Awaits the export and prints the final progress line, `done` or `failed`. */
  readonly until: (work: Promise<void>) => Promise<void>
}

/**
 * Time in milliseconds before the transfer rate is first shown. It is also the minimum interval between redraws while
 * the percentage is unchanged.
 */
const RATE_INTERVAL_MS = 1000

/**
 * Shows the progress of an export on stderr if stderr is a terminal. The progress line is the same as in Ceph's `rbd`,
 * with the transfer rate and remaining time appended.
 *
 * @param totalBytes bytes of the image that the export covers, including holes
 */
export function exportProgress({ flags, io }: Pick<RbdContext, 'flags' | 'io'>, totalBytes: number): Progress {
  if (flags.noProgress === true || io.stderr.isTTY !== true) return { show: () => undefined, until: work => work }
  const startedAt = Date.now()
  let shown = { percent: 0, at: startedAt, length: 0 }
  // Spaces erase the end of a longer line, also on a dumb terminal.
  const print = (text: string, end = ''): unknown =>
    io.stderr.write(`\rExporting image: ${text.padEnd(shown.length)}${end}`, () => undefined)
  return {
    show(fraction) {
      const [percent, at] = [Math.floor(fraction * 100), Date.now()]
      if (percent <= shown.percent && at - shown.at < RATE_INTERVAL_MS) return
      const elapsedMs = at - startedAt
      const rate = elapsedMs < RATE_INTERVAL_MS ? '' : ` ${formatRate(fraction * totalBytes, totalBytes, elapsedMs)}`
      const text = `${percent}% complete...${rate}`
      print(text)
      shown = { percent, at, length: text.length }
    },
    async until(work) {
      try {
        await work
      } catch (error) {
        print(`${shown.percent}% complete...failed.`, '\n')
        throw error
      }
      print('100% complete...done.', '\n')
    }
  }
}
