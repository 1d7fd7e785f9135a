import { isUsageCurrent, staleReason } from './model.js'
import type { ClusterModel } from './model.js'

/** The model as `/state` and `/events` serve it. */
interface ServedState extends ClusterModel {
  /** The reason why the whole model is out of date, or null. */
  readonly stale: string | null
  readonly isUsageCurrent: boolean
}

/** Returns the model with its staleness, so that a consumer of the JSON needs neither a clock nor the bound. */
export function servedState(model: ClusterModel): ServedState {
  return { stale: staleReason(model) ?? null, isUsageCurrent: isUsageCurrent(model), ...model }
}
