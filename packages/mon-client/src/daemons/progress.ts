import { isError } from '@cephwire/codec/internal'
import { isWrongPeer } from '@cephwire/messenger/internal'
import { isTransient, sanitize, TargetError } from '../errors.js'
import type { MonTimeoutInit } from '../errors.js'
import type { TimeoutCause } from '../requests/timeout-cause.js'

/** Returns whether an attempt may be retried, at the address in the next map if the daemon has restarted. */
export const mayRetryDaemon = (error: unknown): boolean =>
  isWrongPeer(error) || (isTransient(error) && !(error instanceof TargetError))

/** Timeout cause reported when the cluster has no active manager. */
export const NO_MGR: TimeoutCause = { reason: 'no-mgr', hint: 'no manager is active: start ceph-mgr' }

/** Records the progress of a command to a daemon, so that a timeout can report its cause. */
export class DaemonProgress {
  /**
   * Current stage of the command. `lost` means that the command was sent, but the connection closed without a valid
   * reply.
   */
  stage: 'locating' | 'authorizing' | 'connecting' | 'sent' | 'lost' = 'locating'
  /** Name of the daemon, such as `osd.3`. Empty until the daemon has been located. */
  daemon = ''
  mayHaveExecuted = false
  #lastError: unknown

  /** Records the error of a failed attempt. */
  failed(error: unknown): void {
    this.#lastError = error
    if (this.stage === 'sent') this.stage = 'lost'
  }

  /**
   * Returns the details for a MonTimeoutError.
   *
   * @param explain returns the timeout cause while the command is still waiting for the monitors
   */
  timeoutDetails(explain: () => TimeoutCause | undefined): Partial<MonTimeoutInit> {
    return { mayHaveExecuted: this.mayHaveExecuted, ...this.timeoutCause(explain) }
  }

  timeoutCause(explain: () => TimeoutCause | undefined): TimeoutCause | undefined {
    if (this.stage === 'locating' || this.stage === 'authorizing') return explain()
    if (this.stage === 'sent') {
      return { reason: 'slow', hint: `${this.daemon} is connected but has not replied: it may need more time` }
    }
    const cause = isError(this.#lastError) ? this.#lastError : undefined
    const why = cause === undefined ? '' : `: ${sanitize(cause.message, 1024)}`
    const problem = this.stage === 'lost' ? 'sent no valid reply' : 'cannot be reached'
    return { reason: 'unreachable', hint: `${this.daemon} ${problem}${why}`, ...(cause && { cause }) }
  }
}
