/// <reference types="node" preserve="true" />
export { observe } from './observe.js'
export type { Observation, ObserveOptions } from './observe.js'
export { STALE_AFTER_MS, isUsageCurrent, staleReason } from './model.js'
export type {
  ClusterModel,
  DownView,
  Fullness,
  HealthView,
  IoView,
  LogView,
  MgrView,
  MonitorView,
  OsdsView,
  OsdTree,
  PoolInfo,
  PoolView,
  ProgressView,
  QuotaView,
  RecoveryView,
  SessionView,
  TreeNode,
  UsageView
} from './model.js'
export type { HealthCheck } from './json.js'
export { formatMetrics } from './metrics.js'
export { createHandler } from './handler.js'
export type { Handler, HandlerOptions } from './handler.js'
export { stringifyJson } from '@cephwire/codec'
