import { escapeLine } from './escape.js'
import type { Io } from '../io.js'

export interface ProgressTimes {
  /** Milliseconds before anything is shown. Default: 1000. */
  readonly after?: number
  /** Milliseconds between two pictures. Default: 100. */
  readonly every?: number
}

const PICTURES = ['|', '/', '-', '\\']
const ERASE = '\r\x1b[K'

/**
 * Shows a spinner, what the program waits for, and for how long. It appears on stderr, only on a terminal and only if it
 * takes long, and disappears in the end.
 *
 * @param what such as `waiting for the cluster`; or a function that returns the whole text for the elapsed milliseconds
 */
export async function whileWaiting<T>(
  what: string | ((elapsedMs: number) => string),
  io: Pick<Io, 'stderr' | 'env'>,
  work: Promise<T>,
  { after = 1000, every = 100 }: ProgressTimes = {}
): Promise<T> {
  if (io.env['TERM'] === 'dumb') return work
  const started = Date.now()
  let shown = 0
  const draw = (): void => {
    const elapsedMs = Date.now() - started
    const text = typeof what === 'string' ? `${what}, ${Math.floor(elapsedMs / 1000)} s` : what(elapsedMs)
    const line = `${PICTURES[shown++ % PICTURES.length]!} ${escapeLine(text)}`
    // Terminals wrap after the last column.
    io.stderr.write(`${ERASE}${line.slice(0, (io.stderr.columns || 80) - 1)}`, () => undefined)
  }
  let ticking: NodeJS.Timeout | undefined
  const waiting = setTimeout(() => {
    // It takes time to open stderr, and most commands do not need it.
    if (io.stderr.isTTY !== true) return
    draw()
    ticking = setInterval(draw, every)
  }, after)
  try {
    return await work
  } finally {
    clearTimeout(waiting)
    clearInterval(ticking)
    if (shown > 0) io.stderr.write(ERASE, () => undefined)
  }
}
