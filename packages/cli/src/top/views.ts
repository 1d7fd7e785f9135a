import { clipLine, paint, span } from '../terminal/span.js'
import { table } from '../terminal/table.js'
import { keysLine, outside } from './layout.js'
import { detailsOf, osdList, poolList } from './lists.js'
import { byWeight, checkLines, headerLine, render } from './render.js'
import type { Line } from '../terminal/span.js'
import type { List, Question, Sources } from './lists.js'

/** What the screen needs to know of the cluster. */
export interface Subject {
  /** What is known now. */
  readonly sources: () => Omit<Sources, 'osdDf'>
  /** The answer to a command. */
  readonly ask: (question: Question) => Promise<string>
}

interface Size {
  readonly columns: number
  readonly rows: number
}

/** A part of the cluster on the whole screen, below the line with the health. */
interface View {
  readonly keys: Readonly<Record<string, string>>
  /** The lines that are visible in this room. */
  readonly lines: (room: Size) => readonly Line[]
  /** @returns another view, or whether the key has changed something */
  readonly press: (key: string) => View | boolean
  /** Called before each drawing. */
  readonly refresh?: () => void
}

const UP: ReadonlySet<string> = new Set(['\x1b[A', '\x1bOA', 'k'])
const DOWN: ReadonlySet<string> = new Set(['\x1b[B', '\x1bOB', 'j'])
const BACK: ReadonlySet<string> = new Set(['\x1b', '\x7f', '\b', '\x1b[D', '\x1bOD'])
const ENTER: ReadonlySet<string> = new Set(['\r', '\n', '\x1b[C', '\x1bOC'])
const PAGE: Readonly<Record<string, number>> = { '\x1b[5~': -10, '\x1b[6~': 10 }

/** How far a key moves; undefined for other keys. */
function stepOf(key: string): number | undefined {
  return UP.has(key) ? -1 : DOWN.has(key) ? 1 : PAGE[key]
}

/** Milliseconds between two questions for `osd df`. */
const INTERVAL = 5000

/** The overview of `top`, and the views that keys open. */
export class Views {
  readonly #subject: Subject
  readonly #changed: () => void
  /** The last one is on the screen; none for the overview. */
  #open: readonly View[] = []
  #osdDf: unknown
  #askedAt = -Infinity

  /** @param changed called when an answer has come */
  constructor(subject: Subject, changed: () => void) {
    this.#subject = subject
    this.#changed = changed
  }

  /** @returns whether the screen has to be drawn */
  press(key: string): boolean {
    const view = this.#open.at(-1)
    if (BACK.has(key)) {
      this.#open = this.#open.slice(0, -1)
      return view !== undefined
    }
    const next = view === undefined ? this.#viewOf(key) : view.press(key)
    if (typeof next === 'boolean') return next
    this.#open = [...this.#open, next]
    return true
  }

  render({ columns, rows }: Size, { colour }: { readonly colour: boolean }): string[] {
    const { model } = this.#subject.sources()
    const view = this.#open.at(-1)
    if (view === undefined) return [...render(model, { columns, rows, colour })]
    view.refresh?.()
    const shown = [headerLine(model, columns), ...view.lines({ columns, rows: Math.max(0, rows - 2) })]
    while (shown.length < rows - 1) shown.push([])
    const keys = keysLine({ ...view.keys, Esc: 'back', q: 'quit' })
    return [...shown, keys].slice(-rows).map(line => paint(clipLine(line, columns), colour))
  }

  #viewOf(key: string): View | boolean {
    if (key === 'w') return this.#warnings()
    if (key === 'p') return this.#list(poolList)
    if (key === 'o') return this.#list(osdList, () => this.#askOsdDf())
    return false
  }

  #warnings(): View {
    return scrolled(() => {
      const checks = byWeight(this.#subject.sources().model.health?.checks ?? [])
      return checks.length === 0 ? [[span('There are no warnings')]] : checkLines(checks, Infinity)
    })
  }

  #list<Row>(list: List<Row>, refresh: () => void = () => undefined): View {
    let selected = 0
    let order = 0
    const rows = (): readonly Row[] => {
      const found = list.rows({ ...this.#subject.sources(), osdDf: this.#osdDf }).toSorted(list.orders[order]!.compare)
      selected = Math.max(0, Math.min(selected, found.length - 1))
      return found
    }
    return {
      keys: { '↑↓': 'choose', Enter: 'open', s: 'sort differently' },
      refresh,
      lines: size => {
        const all = rows()
        const room = Math.max(1, size.rows - 2)
        const from = Math.max(0, Math.min(selected - Math.floor(room / 2), all.length - room))
        const [titles, ...shown] = table(all.slice(from, from + room), list.columns, size.columns - 2)
        return [
          [span(`${list.title}: ${all.length}, by ${list.orders[order]!.name}`, 'dim')],
          [span('  '), ...titles!],
          ...shown.map((line, i) => [span(from + i === selected ? '> ' : '  ', 'bold'), ...line])
        ]
      },
      press: key => {
        const step = stepOf(key)
        if (step !== undefined) selected += step
        else if (key === 's') order = (order + 1) % list.orders.length
        else if (ENTER.has(key)) {
          const row = rows()[selected]
          return row !== undefined && this.#page(list, row)
        } else return false
        return true
      }
    }
  }

  /** One row of a list, with what the cluster answers about it. */
  #page<Row>(list: List<Row>, row: Row): View {
    const name = list.nameOf(row)
    let answer: readonly Line[] = [[span('asking the cluster…', 'dim')]]
    this.#subject.ask(list.details(row)).then(
      text => {
        answer = detailsOf(text).map(([name, value]) => [outside(`${name}: `, 'dim'), outside(value)])
        this.#changed()
      },
      (error: unknown) => {
        answer = [[outside(String(error), 'bad')]]
        this.#changed()
      }
    )
    return scrolled(columns => {
      const rows = list.rows({ ...this.#subject.sources(), osdDf: this.#osdDf })
      const now = rows.filter(row => list.nameOf(row) === name)
      const gone: Line = [span(' is gone', 'bad')]
      return [
        [outside(name, 'bold'), ...(now.length === 0 ? gone : [])],
        ...table(now, list.columns, columns),
        [],
        ...answer
      ]
    })
  }

  #askOsdDf(): void {
    if (performance.now() - this.#askedAt < INTERVAL) return
    this.#askedAt = performance.now()
    // Without a manager there is no answer, and the list says what the maps have.
    const asked = this.#subject.ask({ prefix: 'osd df', format: 'json' }).then(text => JSON.parse(text) as unknown)
    asked.then(
      osdDf => {
        this.#osdDf = osdDf
        this.#changed()
      },
      () => (this.#osdDf = undefined)
    )
  }
}

/** Lines that can be scrolled. */
function scrolled(linesOf: (columns: number) => readonly Line[]): View {
  let at = 0
  let last = 0
  return {
    keys: { '↑↓': 'scroll' },
    lines: ({ columns, rows }) => {
      const lines = linesOf(columns)
      last = Math.max(0, lines.length - rows)
      at = Math.min(at, last)
      return lines.slice(at, at + rows)
    },
    press: key => {
      const step = stepOf(key)
      if (step === undefined) return false
      at = Math.max(0, Math.min(at + step, last))
      return true
    }
  }
}
