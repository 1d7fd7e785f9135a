import { encodeByteString } from '@cephwire/codec/internal'

/** A table column: its title, and `>` if its cells are right-aligned. */
export type Column = readonly [title: string, side?: '>']

/** Returns the width of a table cell, measured in bytes as in Ceph. */
const widthOf = (text: string): number => encodeByteString(text).length

/** Formats a table like Ceph's TextTable. Returns '' if there are no rows. */
export function textTable(columns: readonly Column[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  const widths = columns.map(([title], i) => rows.reduce((max, row) => Math.max(max, widthOf(row[i]!)), title.length))
  const titles = columns.map(([title], i) => title.padEnd(widths[i]!))
  const lines = rows.map(row =>
    row.map((text, i) => {
      const padding = ' '.repeat(widths[i]! - widthOf(text))
      return columns[i]![1] === '>' ? padding + text : text + padding
    })
  )
  return [titles, ...lines].map(line => `${line.join('  ')}\n`).join('')
}
