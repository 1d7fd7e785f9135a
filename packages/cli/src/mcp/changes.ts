import { MonCommandError } from '@cephwire/mon-client'
import { withoutErrnoText } from '../errors.js'
import { kindOf } from '../watch/kinds.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Change } from '../watch/kinds.js'

/** What is watched. The log is not: its audit channel has the commands of others. */
const watched = ['health', 'monmap', 'osdmap', 'mgrmap', 'fsmap', 'servicemap'] as const

/** The most changes that are kept. */
export const MAX_CHANGES = 1000

/** A change in words, with its place in the order of all changes. */
interface NumberedChange {
  readonly number: number
  readonly text: string
}

/** The last changes of a cluster, as the monitors report them. */
export class Changes {
  #changes: readonly NumberedChange[] = []
  #last = 0
  readonly #listeners = new Set<() => void>()
  /** What has not been reported yet, and will be. There may be no services. */
  readonly #expected = new Set<string>(watched.filter(name => name !== 'servicemap'))

  /** The number of the newest change; 0 if there is none. */
  get last(): number {
    return this.#last
  }

  /** Whether the state in which the cluster was found is complete. */
  get hasStarted(): boolean {
    return this.#expected.size === 0
  }

  /** Keeps changes until the signal. The first ones are the state in which the cluster was found. */
  async follow(client: MonClient, signal: AbortSignal): Promise<void> {
    const watching = { client, signal, now: Date.now, warn: () => Promise.resolve() }
    const follow = (name: (typeof watched)[number]): Promise<void> => {
      const emit = ({ stamp, subject, words }: Change): Promise<void> => {
        this.#expected.delete(name)
        this.add(words.map(text => `${stamp} ${subject}: ${text}`))
        return Promise.resolve()
      }
      return kindOf(name, 'info')!
        .watch({ ...watching, emit })
        .catch((error: unknown) => {
          // Without the caps for one map, the others can still be followed.
          if (!(error instanceof MonCommandError)) throw error
          this.#expected.delete(name)
          this.add([`${name}: ${withoutErrnoText(error)}`])
        })
    }
    await Promise.all(watched.map(follow))
  }

  add(texts: readonly string[]): void {
    const added = texts.map(text => ({ number: ++this.#last, text }))
    this.#changes = [...this.#changes, ...added].slice(-MAX_CHANGES)
    for (const listener of this.#listeners) listener()
  }

  /** Calls back after each change. @returns stops that */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  /** The changes after one, the oldest first. Those that are no longer kept are missing. */
  after(number: number): readonly NumberedChange[] {
    return this.#changes.filter(change => change.number > number)
  }
}
