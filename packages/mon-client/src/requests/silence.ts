import { isError } from '@cephwire/codec'
import { FsidMismatchError, MonSessionError, seemsWithoutQuorum } from '../errors.js'
import { PACKETS_LOST, isHalfAuthenticated, isRefusal } from '../session/hunt.js'
import type { MonHuntAttempt } from '../errors.js'
import type { SilenceHints, TimeoutReason } from './request.js'

/** How a request has fared, for those who explain its silence. */
export interface RequestFacts {
  readonly what: string
  readonly hints: SilenceHints
  /** How often it was sent. */
  readonly attempts: number
}

/** What a monitor says of itself. */
export interface MonStatus {
  readonly name: string
  /** `leader` and `peon` are in the quorum. */
  readonly state: string
}

/** What an inquiry has brought so far. */
export interface Findings {
  /** Of the session's monitor, without a session of any; undefined: none has answered a ping. */
  readonly status: MonStatus | undefined
}

const IN_QUORUM: readonly string[] = ['leader', 'peon']

/** Whether a monitor that says so of itself serves. */
export function isInQuorum({ state }: MonStatus): boolean {
  return IN_QUORUM.includes(state)
}

/** The most likely reason for a missing answer. */
export interface TimeoutCause {
  readonly reason: TimeoutReason
  /** For people. */
  readonly hint: string
  /** The error that says so, where there is one. */
  readonly cause?: Error
}

/** Who knows why answers are missing. */
export interface SilenceExplainer {
  /** An answer is overdue: there is a moment left to find out why. */
  inquire(): void
  /** Why an answer is missing, as far as the client can tell. */
  explain(facts: RequestFacts): TimeoutCause | undefined
}

/** Where the client stands when the deadline passes. */
export interface Standing {
  /** Name of the session's monitor; undefined while there is no session. */
  readonly monitor: string | undefined
  /** The failed attempts of the present hunt. */
  readonly attempts: readonly MonHuntAttempt[]
  /** What was found out just before. */
  readonly findings: Findings | undefined
}

/** @returns undefined when nothing points to a reason */
export function explainSilence(
  request: RequestFacts,
  { monitor, attempts, findings }: Standing
): TimeoutCause | undefined {
  if (monitor === undefined) return explainHunt(attempts, findings, request.attempts > 0)
  return (
    (findings === undefined ? undefined : explainMonitor(monitor, findings)) ??
    explainRequest(request, findings, monitor)
  )
}

function explainHunt(attempts: readonly MonHuntAttempt[], findings: Findings | undefined, sent: boolean): TimeoutCause {
  const other = attempts.find(({ error }) => error instanceof FsidMismatchError)
  if (other !== undefined) return { reason: 'wrong-fsid', hint: `${other.addr}: ${(other.error as Error).message}` }
  const refusal = refusalOf(attempts)
  if (refusal !== undefined) {
    return { reason: 'refused', hint: `${refusal.addr}: ${refusal.error.message}`, cause: refusal.error }
  }
  const noQuorum = explainStatus(findings?.status)
  if (noQuorum !== undefined) return noQuorum
  const cut = attempts.findLast(({ error }) => error instanceof MonSessionError && isHalfAuthenticated(error.phase))
  if (cut !== undefined) {
    return { reason: 'packets-lost', hint: `${cut.addr} stops in the middle of its answers: perhaps ${PACKETS_LOST}` }
  }
  const closed = attempts.findLast(({ error }) => seemsWithoutQuorum(error))
  if (closed !== undefined) {
    return {
      reason: 'no-quorum',
      hint: `the monitors have no quorum: ${closed.addr} takes connections and lets nobody in`
    }
  }
  const last = attempts.at(-1)
  const why = last !== undefined && isError(last.error) ? `: ${last.addr}: ${last.error.message}` : ''
  return sent
    ? { reason: 'session-lost', hint: `its session was lost, and no monitor gives another${why}` }
    : { reason: 'no-session', hint: `no monitor gives a session${why}` }
}

/** A monitor that has refused the key, and has said nothing else since. */
function refusalOf(attempts: readonly MonHuntAttempt[]): { readonly addr: string; readonly error: Error } | undefined {
  const last = new Map(attempts.map(({ addr, error }) => [addr, error]))
  for (const [addr, error] of last) if (isRefusal(error)) return { addr, error }
  return undefined
}

function explainStatus(status: MonStatus | undefined): TimeoutCause | undefined {
  if (status === undefined || isInQuorum(status)) return undefined
  return { reason: 'no-quorum', hint: `the monitors have no quorum: mon.${status.name} is ${status.state}` }
}

function explainMonitor(monitor: string, { status }: Findings): TimeoutCause | undefined {
  if (status === undefined) {
    const hint = `mon.${monitor} keeps the connection and does not answer a ping either: it hangs, or ${PACKETS_LOST}`
    return { reason: 'stalled', hint }
  }
  return explainStatus(status)
}

function explainRequest(
  { hints }: RequestFacts,
  findings: Findings | undefined,
  monitor: string
): TimeoutCause | undefined {
  if (hints.unknownName !== undefined) {
    const { name, known } = hints.unknownName
    return { reason: 'unknown-name', hint: `monitors do not know ${name}, they know ${known.join(', ')}` }
  }
  if (hints.caps !== undefined) {
    const otherwise = hints.otherwise === undefined ? '' : `, or ${hints.otherwise}`
    return {
      reason: 'caps',
      hint: `monitors do not answer it to a client without the caps "${hints.caps}"${otherwise}`
    }
  }
  if (hints.otherwise !== undefined) return { reason: 'slow', hint: hints.otherwise }
  if (findings === undefined) return undefined
  return { reason: 'slow', hint: `mon.${monitor} is in the quorum and answers a ping: it may need longer` }
}
