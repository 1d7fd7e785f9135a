import { redactKeys } from '@cephwire/codec'
import { failureOf, kindOf, withoutErrnoText } from '../errors.js'
import { cut, escapeText } from '../terminal/escape.js'
import type { Stage } from '../errors.js'

/** What a tool answers: the form of the protocol's CallToolResult. */
export type Answer = { content: { type: 'text'; text: string }[]; isError?: boolean }

/** Which part of a long text is asked for. */
export interface Part {
  /** Only lines that contain this text, in any case. */
  readonly contains?: string | undefined
  /** The first line, from 1. */
  readonly from_line?: number | undefined
}

/** The most characters of an answer. That is about 10 000 tokens. */
export const MAX_ANSWER = 30_000

/**
 * An answer of limited size. It says what was left out, and how to get it.
 *
 * @param less how to ask for less: `arguments of the command`
 */
export function answer(text: string, { contains, from_line: from = 1 }: Part = {}, less?: string): Answer {
  const all = safe(text).trimEnd().split('\n')
  const wanted = contains?.toLowerCase()
  const lines = wanted === undefined ? all : all.filter(line => line.toLowerCase().includes(wanted))
  const shown: string[] = []
  let room = MAX_ANSWER
  for (const line of lines.slice(from - 1)) {
    if (line.length > room && shown.length > 0) break
    shown.push(
      line.length > room ? `${line.slice(0, room)} [${line.length - room} more characters of this line]` : line
    )
    room -= line.length + 1
    if (room <= 0) break
  }
  const next = from + shown.length
  const of =
    wanted === undefined ? `${lines.length} lines` : `${lines.length} lines that contain "${safe(cut(contains!))}"`
  const ways = ['"contains"', ...(less === undefined ? [] : [less])].join(' or ')
  const note =
    lines.length === 0 || from > lines.length
      ? [`[There are ${of}${wanted === undefined ? '' : `, and ${all.length} in all`}]`]
      : next <= lines.length
        ? [`[Cut: lines ${from} to ${next - 1} of ${of}. "from_line": ${next} continues. To get less, use ${ways}]`]
        : []
  return { content: [{ type: 'text', text: [...shown, ...note].join('\n') }] }
}

/** An answer that says what went wrong and what to do. */
export function mistake(text: string): Answer {
  return { ...answer(text), isError: true }
}

/** Errors that say themselves what to do: the cluster has refused the command, or its words make no sense. */
const clear: ReadonlySet<unknown> = new Set(['command', 'ERR_CEPH_ARGUMENT'])

/** The same for something that was thrown. */
export function failure(error: unknown, stage: Stage): Answer {
  if (clear.has(kindOf(error))) return mistake(`Error: ${withoutErrnoText(error as Error)}`)
  const advice =
    stage === 'connect'
      ? 'Call doctor: it finds out why the cluster cannot be reached. The next call tries to connect again.'
      : 'cluster_state also works without a manager and without a quorum. doctor checks the connection.'
  return mistake(`${failureOf(error, stage).line}\n${advice}`)
}

/** Escapes control characters and hides keys. permitted.ts keeps keys out, but cannot know what a log line contains. */
function safe(text: string): string {
  return redactKeys(escapeText(text))
}
