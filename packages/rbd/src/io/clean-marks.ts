/*
  The clean state of fast-diff               src/librbd/object_map/SnapshotRemoveRequest.cc

  An object is clean in a map if it has not changed since the previous snapshot. The removal of that snapshot corrects the
  map once, while writes and long operations go on, so a later mark must not rely on the snapshot. The removal therefore moves
  the snapshot to the trash, refreshes the header, and waits for the marks in flight before it corrects the map.
*/
import { SnapshotKind } from '../cls/rbd.js'
import { ObjectState } from '../core/object-map.js'
import { track } from '../core/wait.js'
import type { Header, SnapshotState } from '../core/header.js'

/** Returns whether the removal of a snapshot is running, or has been interrupted. */
const isBeingRemoved = ({ kind, clones }: SnapshotState): boolean => kind === SnapshotKind.Trash && clones === 0

/** The lock owner's updates of object maps that may mark an object as clean. */
export class CleanMarks {
  readonly #currentHeader: () => Header
  readonly #inFlight = new Set<Promise<unknown>>()

  constructor(currentHeader: () => Header) {
    this.#currentHeader = currentHeader
  }

  /**
   * Chooses the state of an existing object in the map of a snapshot or HEAD, and calls `store` with it.
   * @param seq sequence number of the snapshot context with which the object was last written; 0 for a copy-up
   */
  mark(view: bigint, seq: bigint, store: (state: number) => Promise<void> | undefined): Promise<void> {
    const { features, snapshots } = this.#currentHeader()
    const previous = snapshots.findLast(snapshot => snapshot.id < view && !isBeingRemoved(snapshot))
    const isClean = features.has('fast-diff') && previous !== undefined && seq < previous.id
    return track(this.#inFlight, Promise.resolve(store(isClean ? ObjectState.ExistsClean : ObjectState.Exists)))
  }

  /** Waits for the marks that are in flight now. They need no space, so they also end in a full pool. */
  async drain(): Promise<void> {
    await Promise.allSettled(this.#inFlight)
  }
}
