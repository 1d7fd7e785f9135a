/** Height of a line and width of a cell, for a font of 14 pixels. */
const LINE = 18
const CELL = 8.4
const MARGIN = 16

/** Styles for light and dark colour schemes. */
const STYLE = `
:root { --back: #fafafa; --text: #24292f; --dim: #6a737d; --1: #b3261e; --2: #1a7f37; --3: #8a5a00 }
@media (prefers-color-scheme: dark) {
  :root { --back: #16191d; --text: #dfe3e8; --dim: #8b949e; --1: #ff7b72; --2: #56d364; --3: #e3b341 }
}
rect { fill: var(--back); stroke: var(--dim); stroke-opacity: 0.4 }
text { font: 14px ui-monospace, SFMono-Regular, Menlo, Consolas, 'DejaVu Sans Mono', monospace; white-space: pre; fill: var(--text) }
.b { font-weight: bold } .d { fill: var(--dim) } .c1 { fill: var(--1) } .c2 { fill: var(--2) } .c3 { fill: var(--3) }
`

/**
 * Renders a terminal screen as SVG.
 *
 * @param lines Screen lines, with SGR sequences for bold, dim, red, green and yellow.
 * @param columns Width of the terminal.
 */
export function terminalSvg(lines: readonly string[], columns: number): string {
  const width = Math.ceil(columns * CELL + 2 * MARGIN)
  const height = lines.length * LINE + 2 * MARGIN
  const texts = piecesOf(lines).flatMap((line, i) => {
    const y = MARGIN + (i + 1) * LINE - 5
    const pieces = line.map(({ at, text, look }) => {
      const place = `x="${number(MARGIN + at * CELL)}" textLength="${number(text.length * CELL)}"`
      return `<tspan ${place}${look === '' ? '' : ` class="${look}"`}>${escape(text)}</tspan>`
    })
    return pieces.length === 0 ? [] : [`<text y="${y}">${pieces.join('')}</text>`]
  })
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" width="${width}" height="${height}">`,
    `<style>${STYLE}</style>`,
    `<rect x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8"/>`,
    ...texts,
    '</svg>\n'
  ].join('\n')
}

interface Piece {
  /** Start column. */
  readonly at: number
  readonly text: string
  /** CSS classes from STYLE. */
  readonly look: string
}

/**
 * Splits lines into runs of one style. Each run is positioned separately, so columns align in any font. A style carries
 * over to the following lines.
 */
function piecesOf(lines: readonly string[]): readonly (readonly Piece[])[] {
  let look = new Set<string>()
  return lines.map(line => {
    const pieces: Piece[] = []
    let at = 0
    for (const [i, part] of line.split('\x1b[').entries()) {
      const [, codes, text = part] = i === 0 ? [] : (/^([\d;]*)m(.*)$/.exec(part) ?? [])
      if (codes !== undefined) look = changed(look, codes.split(';').map(Number))
      for (const { 0: piece, index } of text.matchAll(/\S+(?: \S+)*/g)) {
        pieces.push({ at: at + index, text: piece, look: [...look].sort().join(' ') })
      }
      at += text.length
    }
    return pieces
  })
}

function changed(look: ReadonlySet<string>, codes: readonly number[]): Set<string> {
  let now = new Set(look)
  for (const code of codes) {
    if (code === 0) now = new Set()
    else if (code === 1) now.add('b')
    else if (code === 2) now.add('d')
    else if (code >= 31 && code <= 33) now.add(`c${code - 30}`)
    else if (code === 22) now = new Set([...now].filter(name => name.startsWith('c')))
    else if (code === 39) now = new Set([...now].filter(name => !name.startsWith('c')))
    else if (code === 49) continue
    else throw new Error(`No picture has the graphic rendition ${code} yet`)
  }
  return now
}

const number = (value: number): string => String(Math.round(value * 10) / 10)

const entities: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }
const escape = (text: string): string => text.replace(/[&<>]/g, char => entities[char]!)
