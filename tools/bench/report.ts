import { spawnSync } from 'node:child_process'
import { cpus } from 'node:os'

/**
 * Metric of a row, named as the benchmark programs print it. Times are in microseconds; `wall` covers a whole process.
 * `trips` is the `time` in whole round trips of the slow link.
 */
export type Figure = 'time' | 'wall' | 'cpu' | 'rate' | 'memory' | 'stall' | 'trips'

/** One row of the table. */
export interface Result {
  readonly name: string
  readonly figure: Figure
  /** Name of the baseline program. */
  readonly other: string
  /** Median over all rounds, as is the baseline's figure. */
  readonly ours: number
  readonly theirs: number
  /** Speed-up over the baseline: median, minimum and maximum of the rounds. */
  readonly ratio: readonly [median: number, least: number, most: number]
}

/** Contents of the file that `--json` writes. */
export interface Report {
  readonly date: string
  readonly machine: string
  readonly results: readonly Result[]
}

/** Describes the machine: `2 x AMD EPYC, Node 26.15.1, Ceph 16.2.15`. */
export function describeMachine(): string {
  const processors = cpus()
  // Null without Ceph.
  const version = spawnSync('ceph-mon', ['--version'], { encoding: 'utf8' }).stdout as string | null
  const ceph = /version (\S+)/.exec(version ?? '')?.[1]
  return [
    `${processors.length} x ${processors[0]?.model.trim() ?? 'unknown processor'}`,
    `Node ${process.versions.node}`,
    ...(ceph === undefined ? [] : [`Ceph ${ceph}`])
  ].join(', ')
}

/** Returns the middle value, or the mean of the two middle values. */
export function median(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((a, b) => a - b)
  return (sorted[(sorted.length - 1) >> 1]! + sorted[sorted.length >> 1]!) / 2
}

/** Summarizes the rounds. Each ratio is taken within one round, so that drift of the machine cancels out. */
export function compare(
  figure: Figure,
  rounds: readonly (readonly [ours: number, theirs: number])[]
): Pick<Result, 'ours' | 'theirs' | 'ratio'> {
  const ratios = rounds.map(([ours, theirs]) => (figure === 'rate' ? ours / theirs : theirs / ours))
  return {
    ours: median(rounds.map(([ours]) => ours)),
    theirs: median(rounds.map(([, theirs]) => theirs)),
    ratio: [median(ratios), Math.min(...ratios), Math.max(...ratios)]
  }
}

/** Formats a figure with at least three significant digits. */
export function formatFigure(value: number, figure: Figure): string {
  if (figure === 'trips') return `${value} round trips`
  const [shown, unit] =
    figure === 'rate'
      ? [value, '/s']
      : figure === 'memory'
        ? [value, 'MiB']
        : value < 1000
          ? [value, 'µs']
          : [value / 1000, 'ms']
  return `${shown >= 100 ? Math.round(shown).toLocaleString('en') : shown.toPrecision(3)} ${unit}`
}

const formatRatio = ([median, least, most]: Result['ratio']): string =>
  `${median.toFixed(2)} (${least.toFixed(2)}-${most.toFixed(2)})`

/** Formats the results as a Markdown table, with the ratios of `before` if given. */
export function formatTable(results: readonly Result[], before?: readonly Result[]): string {
  const rows = results.map(({ name, figure, ours, other, theirs, ratio }) => {
    const earlier = before?.find(result => result.name === name)
    return [
      name,
      formatFigure(ours, figure),
      `${other}: ${formatFigure(theirs, figure)}`,
      formatRatio(ratio),
      ...(before === undefined ? [] : [earlier === undefined ? 'new' : formatRatio(earlier.ratio)])
    ]
  })
  const head = ['work', 'cephwire', 'others', 'times better', 'before'].slice(0, before === undefined ? 4 : 5)
  const widths = head.map((title, i) => Math.max(title.length, ...rows.map(row => row[i]!.length)))
  const lines = [head, widths.map(width => '-'.repeat(width)), ...rows]
  return lines.map(cells => `| ${cells.map((cell, i) => cell.padEnd(widths[i]!)).join(' | ')} |`).join('\n')
}
