import { onAbort } from './abort.js'

/** Maximum number of idle controllers. */
const MAX_IDLE = 256

/** Reuses the AbortControllers of ops that were not aborted. Creating one per op would make reading small files 10% slower. */
export class ControllerPool {
  readonly #idle: AbortController[] = []

  acquire(): AbortController {
    const idle = this.#idle.pop()
    if (idle !== undefined) return idle
    const controller = new AbortController()
    // The callbacks of a signal share one event listener, which this callback keeps in place between two ops.
    onAbort(controller.signal, () => undefined)
    return controller
  }

  /** Returns the controller of a successful op to the pool. The caller must not abort it afterwards. */
  release(controller: AbortController): void {
    if (!controller.signal.aborted && this.#idle.length < MAX_IDLE) this.#idle.push(controller)
  }
}
