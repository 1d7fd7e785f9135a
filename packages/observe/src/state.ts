import { isUsageCurrent, staleReason } from './model.js'
import type { ClusterModel } from './model.js'

/** The model as `/state` and `/events` serve it. */
interface ServedState extends ClusterModel {
  /** Reason why the model is stale, or null if it is current. */
  readonly stale: string | null
  readonly isUsageCurrent: boolean
}

/** Adds the staleness fields to the model, so that JSON consumers need neither a clock nor the staleness threshold. */
export function servedState(model: ClusterModel): ServedState {
  return { stale: staleReason(model) ?? null, isUsageCurrent: isUsageCurrent(model), ...model }
}
