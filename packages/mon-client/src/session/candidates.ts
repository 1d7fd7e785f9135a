import { inTime, within } from '../abort.js'
import { unionOfTargets } from './targets.js'
import type { Clock } from '@cephwire/messenger'
import type { MonMapKeeper } from './monmap.js'
import type { MonTarget } from './targets.js'

type Monitors = Pick<MonMapKeeper, 'configured' | 'targets' | 'nameOf' | 'isDowngrade'>

/** Milliseconds to wait for names of hosts when the monitors of a monmap can be tried. */
const PATIENCE = 250

/** Whom to try next: the monitors of the monmap, and those of the configuration, as the map may be out of date. */
export class Candidates {
  readonly #monitors: Monitors
  readonly #clock: Clock
  #configured: readonly MonTarget[] = []
  /** Names that are being looked up: there is never a second question beside it. */
  #asked: Promise<void> | undefined

  constructor(monitors: Monitors, clock: Clock) {
    this.#monitors = monitors
    this.#clock = clock
  }

  /** @throws the signal's reason; without a monmap as resolveMonitors() */
  async next(signal: AbortSignal): Promise<readonly MonTarget[]> {
    const known = this.#monitors.targets
    if (known.length === 0) return this.#monitors.configured(signal)
    try {
      this.#asked ??= this.#ask(signal)
      const asked = this.#asked
      await inTime('mon_host', { timeout: PATIENCE, signal }, this.#clock, signal => within(asked, signal))
    } catch (error) {
      // Names that do not resolve, or not yet, do not matter.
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

  async #ask(signal: AbortSignal): Promise<void> {
    try {
      this.#configured = await this.#monitors.configured(signal)
    } finally {
      this.#asked = undefined
    }
  }
}
