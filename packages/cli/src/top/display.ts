import { utimeFromMillis } from '@cephwire/codec'
import { isUsageCurrent, staleReason } from '@cephwire/observe'
import { tell, writeData } from '../io.js'
import { escapeLine } from '../terminal/escape.js'
import { Canvas, Pace, Terminal } from '../terminal/screen.js'
import { wantsColour } from '../terminal/span.js'
import { formatLocal, formatBytes } from '../terminal/units.js'
import { clientRates } from './data-lines.js'
import { Views } from './views.js'
import type { Io } from '../io.js'
import type { ClusterModel } from '@cephwire/observe'
import type { Subject } from './views.js'

/** The shortest time between two drawings, in milliseconds. */
const INTERVAL = 200
/** Milliseconds after which the clock on the screen moves. */
const TICK = 1000

/** Shows the state of a cluster. */
export interface Display {
  /** Must be called when the model has changed. */
  changed: () => void
  close: () => void
}

interface DisplayInit {
  readonly io: Io
  readonly subject: Subject
  /** Called when the user quits. */
  readonly quit: () => void
  /** Called when a write to stdout fails. */
  readonly fail: (error: unknown) => void
  /** Called when the terminal is gone. */
  readonly hungUp: () => void
}

const QUIT: ReadonlySet<string> = new Set(['q', 'Q', '\x03', '\x04'])
const REDRAW = '\x0c'

/** @returns undefined if stdout is not a terminal */
export function openLiveScreen({ io, subject, quit, hungUp }: DisplayInit): Display | undefined {
  const canvas = new Canvas()
  const views = new Views(subject, () => pace.ask())
  const colour = wantsColour(io.stdout, io.env)
  const terminal = Terminal.of(io, {
    key(key) {
      if (QUIT.has(key)) return quit()
      if (key === REDRAW) canvas.clear()
      else if (!views.press(key)) return
      pace.now()
    },
    resized() {
      canvas.clear()
      pace.now()
    },
    hungUp
  })
  if (terminal === undefined) return undefined
  const pace = new Pace(INTERVAL, () => {
    const { size } = terminal
    const lines = views.render(size, { colour })
    terminal.write(canvas.draw([...lines, ...new Array<string>(size.rows - lines.length).fill('')]))
  })
  terminal.open()
  const tick = setInterval(() => pace.ask(), TICK)
  pace.now()
  return {
    changed: () => pace.ask(),
    close() {
      clearInterval(tick)
      pace.stop()
      terminal.close()
    }
  }
}

/** The shortest time between two lines, in milliseconds. */
const LINE_INTERVAL = 1000
/** Milliseconds without an answer after which the caps may be the reason. */
const SILENCE = 10_000
const SILENT = 'No health yet: monitors are silent to a client without the caps "mon r"'

/** Prints a line for each change. */
export function openLineDisplay({ io, subject, quit, fail }: DisplayInit): Display {
  let before: string | undefined
  const pace = new Pace(LINE_INTERVAL, () => {
    const now = subject.sources().model
    const text = escapeLine(partsOf(now).join('; '))
    if (text === before || now.health === undefined) return
    before = text
    const time = formatLocal(utimeFromMillis(now.now), now.utcOffset)
    writeData(io.stdout, `${time} ${text}\n`).catch(fail)
  })
  const silence = setTimeout(() => {
    if (subject.sources().model.health === undefined) tell(io, SILENT).catch(quit)
  }, SILENCE)
  return {
    changed: () => pace.ask(),
    close() {
      clearTimeout(silence)
      pace.stop()
    }
  }
}

/** The state of the cluster in a few words. */
function partsOf(model: ClusterModel): string[] {
  const { health, session, monitors, mgr, osds, usage } = model
  const checks = (health?.checks ?? []).filter(({ muted }) => !muted).map(({ code }) => code)
  const quorum = monitors.filter(({ inQuorum }) => inQuorum).map(({ name }) => name)
  const stale = staleReason(model)
  if (stale !== undefined) return [`STALE: ${stale}`]
  return [
    ...(session.state === 'hunting' ? ['no session'] : []),
    `${health?.status ?? 'health unknown'}${checks.length === 0 ? '' : ` (${checks.join(', ')})`}`,
    `mon ${quorum.length}/${monitors.length} in quorum${quorum.length === 0 ? '' : ` ${quorum.join(',')}`}`,
    ...(mgr === undefined ? [] : [`mgr ${mgr.active === '' ? 'none' : mgr.active}`]),
    ...(osds === undefined ? [] : [`osd ${osds.total}: ${osds.up} up, ${osds.in} in`]),
    ...(usage === undefined || !isUsageCurrent(model)
      ? []
      : [
          [`pgs ${usage.pgs}`, usage.states.map(([state, count]) => `${count} ${state}`).join(', ')]
            .filter(Boolean)
            .join(': '),
          `${formatBytes(usage.used)} / ${formatBytes(usage.total)} used`,
          `client ${clientRates(usage.client)}`
        ])
  ]
}
