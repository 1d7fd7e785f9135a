import type { KnownResults } from './index.js'

const typed: Readonly<Record<keyof KnownResults, true>> = {
  'auth ls': true,
  'config dump': true,
  'config-key dump': true,
  'config-key ls': true,
  df: true,
  features: true,
  'fs dump': true,
  'fs ls': true,
  health: true,
  'mds stat': true,
  'mgr dump': true,
  'mgr module ls': true,
  'mgr services': true,
  'mgr stat': true,
  'mon dump': true,
  'mon metadata': true,
  'mon stat': true,
  'osd crush rule dump': true,
  'osd crush rule ls': true,
  'osd df': true,
  'osd dump': true,
  'osd erasure-code-profile get': true,
  'osd erasure-code-profile ls': true,
  'osd find': true,
  'osd ls': true,
  'osd lspools': true,
  'osd metadata': true,
  'osd perf': true,
  'osd pool get': true,
  'osd pool ls': true,
  'osd pool stats': true,
  'osd safe-to-destroy': true,
  'osd stat': true,
  'osd tree': true,
  'osd utilization': true,
  'pg dump': true,
  'pg ls': true,
  'pg map': true,
  'pg stat': true,
  quorum_status: true,
  status: true,
  'time-sync-status': true,
  versions: true
}

/** Returns whether `KnownResults` declares a type for the JSON output of a command. */
export function hasTypedResult(prefix: string): boolean {
  return Object.hasOwn(typed, prefix)
}
