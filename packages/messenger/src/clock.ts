// The public type of a clock. It is declared here because the types of @cephwire/internal may change in any release.
import { systemClock as processClock } from '@cephwire/internal'

/** Source of time and timers. Tests inject a fake clock so that they need not wait. */
export interface Clock {
  /** Returns monotonic time in milliseconds, from an arbitrary origin. */
  now(): number
  /**
   * Resolves after `millis` milliseconds.
   * @throws the signal's reason if the signal is aborted first
   */
  sleep(millis: number, options?: { readonly signal?: AbortSignal | undefined }): Promise<void>
  /**
   * Calls `callback` after `millis` milliseconds. Optional; cheaper than `sleep()`.
   * @returns a function that cancels the timer
   */
  setTimer?(millis: number, callback: () => void): () => void
}

/** The process's monotonic clock. Its timers keep the process alive. */
export const systemClock: Clock = processClock
