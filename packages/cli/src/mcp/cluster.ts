import { abortable, setTimer, systemClock } from '@cephwire/internal'
import { observe } from '@cephwire/observe'
import { connectCluster } from '../client.js'
import { messageOf } from '../errors.js'
import { tell } from '../io.js'
import { Changes } from './changes.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Observation } from '@cephwire/observe'
import type { CommandLine } from '../client.js'
import type { Io } from '../io.js'

/** Milliseconds for one command, if the command line does not say. The client then says why there is no answer. */
const COMMAND_TIMEOUT = 20_000

/** A cluster with a session, and what is known about it. */
export interface Connected {
  readonly client: MonClient
  readonly observation: Observation
  readonly changes: Changes
}

/**
 * The cluster that the command line names. It is connected when it is first needed. If that fails, the next call tries
 * again: the server outlives a cluster that is down.
 */
export class Cluster {
  readonly #line: CommandLine
  readonly #io: Io
  readonly #closed = new AbortController()
  #connected: Promise<Connected> | undefined

  constructor(line: CommandLine, io: Io) {
    this.#line = line
    this.#io = io
  }

  /** @throws what connect() of mon-client throws; the signal's reason */
  connected(signal: AbortSignal): Promise<Connected> {
    this.#connected ??= this.#connect()
    // Others may wait for the same session.
    const shared = this.#connected
    return abortable(signal, (resolve, reject) => {
      shared.then(resolve, reject)
      return () => undefined
    })
  }

  async #connect(): Promise<Connected> {
    const { overrides } = this.#line
    const { signal } = this.#closed
    try {
      const isSet = overrides.some(({ option }) => option === 'rados_mon_op_timeout')
      const time = isSet ? {} : { commandTimeout: COMMAND_TIMEOUT }
      const client = await connectCluster(this.#line, this.#io, { ...time, signal })
      const observation = observe(client, { signal })
      const changes = new Changes()
      for (const ended of [observation.ended, changes.follow(client, signal)]) {
        ended.catch((error: unknown) => {
          if (!signal.aborted) void tell(this.#io, `The cluster is no longer followed: ${messageOf(error)}`)
        })
      }
      return { client, observation, changes }
    } catch (error) {
      this.#connected = undefined
      throw error
    }
  }

  async close(): Promise<void> {
    const connected = this.#connected
    this.#closed.abort()
    // A connection that failed needs no end.
    await connected?.then(({ client }) => client.destroy()).catch(() => undefined)
  }
}

/**
 * Resolves when something holds, which is looked at after each change, or when the time is up.
 *
 * @param timeout milliseconds
 * @throws the signal's reason
 */
export async function until(
  holds: () => boolean,
  subject: { onChange(listener: () => void): () => void },
  timeout: number,
  signal: AbortSignal
): Promise<void> {
  if (holds() || timeout <= 0) return
  let stop: (() => void)[] = []
  try {
    await abortable<undefined>(signal, resolve => {
      const done = (): void => resolve(undefined)
      stop = [setTimer(systemClock, timeout, done), subject.onChange(() => holds() && done())]
      return () => undefined
    })
  } finally {
    for (const each of stop) each()
  }
}
