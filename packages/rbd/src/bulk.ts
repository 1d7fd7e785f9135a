/*
  Long operations that visit many objects: their options, and the loop that follows them
*/
import { setImmediate as nextTurn } from 'node:timers/promises'
import { checkOptions, forEachConcurrent } from '@cephwire/internal'
import { opKinds } from './header.js'
import { outOfRange } from './spec.js'
import type { OptionKind, OptionKinds } from '@cephwire/internal'
import type { OpOptions } from '@cephwire/rados'

/** Options of a long operation. `timeout` applies to each op, and `signal` stops the operation between two objects. */
export interface BulkOptions extends OpOptions {
  /** Maximum number of objects in flight. Default: 10, as rbd_concurrent_management_ops. */
  readonly concurrency?: number | undefined
  /** Progress callback, called with the completed fraction from 0 to 1. */
  readonly progress?: ((fraction: number) => void) | undefined
}

/** Default maximum number of objects in flight. */
export const DEFAULT_CONCURRENCY = 10
/** Number of objects after which a scan yields to the event loop. */
const OBJECTS_PER_TURN = 2 ** 14

export const bulkKinds = {
  ...opKinds,
  concurrency: 'size',
  progress: 'function'
} as const satisfies OptionKinds<BulkOptions>

/**
 * Validates options that include `BulkOptions`.
 * @throws TypeError; RangeError
 */
export function checkBulkOptions(
  options: BulkOptions,
  kinds: Readonly<Record<string, OptionKind>>,
  method: string
): void {
  checkOptions(options, kinds, method)
  if (options.concurrency === 0) throw outOfRange(method, 'option concurrency: expected at least 1')
}

/** A range of object numbers. */
export interface ObjectRange {
  /** First object number of the range. Default: 0. */
  readonly start?: number
  /** End of the range: the first object number that is not included. */
  readonly end: number
  /** Returns whether to run the task for an object. Default: the task runs for every object. */
  readonly filter?: ((object: number) => boolean) | undefined
  /** Returns whether to leave out the remaining objects. It is called right before each task. */
  readonly isStopped?: (() => boolean) | undefined
}

/**
 * Runs a task for each object of a range, and reports the progress. After an error or an abort, it starts no more tasks
 * and waits for those in flight.
 */
export async function forEachObject(
  { start = 0, end, filter, isStopped = () => false }: ObjectRange,
  { concurrency = DEFAULT_CONCURRENCY, progress, signal }: BulkOptions,
  task: (object: number) => Promise<unknown>
): Promise<void> {
  async function* objects(): AsyncGenerator<number> {
    for (let object = start; object < end && !isStopped(); object++) {
      if ((object - start + 1) % OBJECTS_PER_TURN === 0) await nextTurn()
      signal?.throwIfAborted()
      if (filter?.(object) === false) continue
      yield object
      progress?.((object - start) / (end - start))
    }
  }
  await forEachConcurrent(objects(), object => (isStopped() ? Promise.resolve() : task(object)), concurrency)
  progress?.(1)
}
