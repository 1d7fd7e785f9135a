import { isRecent } from './model.js'

/**
 * Time after which a new manager is assumed to have reported, for monitors whose statistics have no moving version, such as the test
 * monitor. A real manager waits at most four `mgr_stats_period` (20 s) for the OSDs.
 */
const FIRST_REPORT_TIMEOUT_MS = 60_000

/** The facts of one poll of the statistics. */
interface Poll {
  readonly at: number
  /** Value of `ClusterState.managerChanges`: 0 for a manager that was available when the observation began. */
  readonly manager: number
  /** Version of the monitors' statistics. */
  readonly version: bigint
  /** Number of PGs in the state `unknown`, which add nothing to the counters of their pools. */
  readonly unknownPgs: number
}

/**
 * Follows the version of the monitors' statistics. Monitors serve the last report of any manager without its age, so only the
 * version shows whether the active manager has reported, and whether reports have paused.
 */
export class ManagerReports {
  #last: Poll | undefined
  /** Time of the first poll that saw the current version under the current manager. */
  #unchangedSince = 0
  #hasReported = true
  /** Time of the first poll that saw the latest report. */
  reportedAt = Infinity

  /**
   * Returns the origin of a poll's statistics. `after-gap` means that they are current, but that their counters may jump by the I/O
   * of an outage, so no rate may use this poll or an earlier one.
   */
  classify(poll: Poll): 'earlier-manager' | 'after-gap' | 'continuous' {
    const { at, manager, version, unknownPgs } = poll
    const last = this.#last ?? { ...poll, manager: 0 }
    const unchangedSince = this.#last === undefined ? at : this.#unchangedSince
    const isNewManager = manager !== last.manager
    const isNewReport = !isNewManager && version !== last.version
    this.#last = poll
    this.#unchangedSince = isNewManager || isNewReport ? at : unchangedSince
    if (isNewManager) this.#hasReported = false
    if (isNewReport) this.reportedAt = at
    if (!this.#hasReported) {
      this.#hasReported = isNewReport || !isRecent(this.#unchangedSince, at, FIRST_REPORT_TIMEOUT_MS)
      return this.#hasReported ? 'after-gap' : 'earlier-manager'
    }
    const hasPaused = !isRecent(last.at, at) || (isNewReport && !isRecent(unchangedSince, last.at))
    return hasPaused || unknownPgs !== last.unknownPgs ? 'after-gap' : 'continuous'
  }
}
