import { raceSignal } from '@cephwire/internal'
import { withTimeout } from '../abort.js'
import { unionOfTargets } from './targets.js'
import type { Clock } from '@cephwire/messenger'
import type { MonMapKeeper } from './monmap.js'
import type { MonTarget } from './targets.js'

type Monitors = Pick<MonMapKeeper, 'configured' | 'targets' | 'nameOf' | 'isDowngrade'>

/** Maximum time to wait for DNS resolution of `mon_host` when a monmap already provides monitors to try. */
const DNS_WAIT_MS = 250

/**
 * Lists the monitors to hunt for: the monitors in the monmap, plus the configured monitors in case the monmap is stale.
 */
export class Candidates {
  readonly #monitors: Monitors
  readonly #clock: Clock
  #configured: readonly MonTarget[] = []
  /** The DNS resolution in flight, if any. At most one runs at a time. */
  #pendingLookup: Promise<void> | undefined

  constructor(monitors: Monitors, clock: Clock) {
    this.#monitors = monitors
    this.#clock = clock
  }

  /**
   * Returns the monitors for the next hunting pass.
   *
   * @throws the signal's reason, or the errors of resolveMonitors() if there is no monmap yet
   */
  async next(signal: AbortSignal): Promise<readonly MonTarget[]> {
    const known = this.#monitors.targets
    if (known.length === 0) return this.#monitors.configured(signal)
    try {
      this.#pendingLookup ??= this.#resolve(signal)
      const lookup = this.#pendingLookup
      await withTimeout('mon_host', { timeout: DNS_WAIT_MS, signal }, this.#clock, signal => raceSignal(lookup, signal))
    } catch (error) {
      // Ignore failed or slow DNS lookups: the monmap provides candidates.
      if (signal.aborted) throw error
    }
    // Falling back to msgr1 would let anything that blocks the msgr2 port turn encryption off. An address that the monmap
    // does not list stays a candidate, because the monitor there may have a newer monmap.
    const isFallback = (target: MonTarget): boolean =>
      this.#monitors.isDowngrade(target) && known.some(({ name }) => name === this.#monitors.nameOf(target))
    return unionOfTargets(
      known,
      this.#configured.filter(target => !isFallback(target))
    )
  }

  async #resolve(signal: AbortSignal): Promise<void> {
    try {
      this.#configured = await this.#monitors.configured(signal)
    } finally {
      this.#pendingLookup = undefined
    }
  }
}
