import { formatEntityAddrvec } from '@cephwire/codec'
import { OsdState, PoolFlag, poolFlagNames, PoolType } from '@cephwire/maps'
import { checkOptions } from '@cephwire/internal'
import { words } from '../format.js'
import type { OSDMap } from '@cephwire/maps'
import type { Notify } from './change-feed.js'
import type { MonMapState } from './monmap-state.js'
import type { OSDMapState } from './osdmap-state.js'
import type { QuorumState } from './quorum-state.js'
import type { OptionKinds } from '@cephwire/internal'

export type HealthStatus = 'HEALTH_OK' | 'HEALTH_WARN' | 'HEALTH_ERR'
/** HEALTH_OK is for a message about something that is not wrong. */
export type HealthSeverity = HealthStatus

/** One problem: an entry of `ceph health detail`. */
export interface HealthCheck {
  readonly severity: HealthSeverity
  readonly summary: string
  /** Default: the number of lines of detail, but at least 1. */
  readonly count?: number | undefined
  readonly detail: readonly string[]
  readonly muted: boolean
}

const checkKinds = {
  severity: ['HEALTH_OK', 'HEALTH_WARN', 'HEALTH_ERR'],
  summary: 'string',
  count: 'size',
  detail: 'object',
  muted: 'boolean'
} as const satisfies OptionKinds<HealthCheck>

/** The problems of the cluster: those that the monitors find, and those that a test sets. */
export class HealthState {
  readonly #derive: () => ReadonlyMap<string, HealthCheck>
  readonly #notify: Notify
  readonly #checks = new Map<string, HealthCheck>()

  /** @param derive finds the problems that follow from the rest of the state */
  constructor(derive: () => ReadonlyMap<string, HealthCheck>, notify: Notify) {
    this.#derive = derive
    this.#notify = notify
  }

  /** By code, such as `MON_DOWN`, in the order of the codes. Checks that a test sets override others. */
  get checks(): ReadonlyMap<string, HealthCheck> {
    return new Map([...this.#derive(), ...this.#checks].sort(([a], [b]) => (a < b ? -1 : 1)))
  }

  get status(): HealthStatus {
    const severities = [...this.checks.values()].filter(({ muted }) => !muted).map(({ severity }) => severity)
    if (severities.includes('HEALTH_ERR')) return 'HEALTH_ERR'
    return severities.includes('HEALTH_WARN') ? 'HEALTH_WARN' : 'HEALTH_OK'
  }

  set(code: string, check: Partial<HealthCheck> & Pick<HealthCheck, 'summary'>): void {
    checkOptions(check, checkKinds, 'health.set')
    this.#checks.set(code, { severity: 'HEALTH_WARN', detail: [], muted: false, ...check })
    this.#notify('health')
  }

  /** @returns whether there was such a check */
  clear(code: string): boolean {
    const cleared = this.#checks.delete(code)
    if (cleared) this.#notify('health')
    return cleared
  }
}

/** The parts of the state that have problems. */
interface HealthSources {
  readonly monmap: MonMapState
  readonly quorum: QuorumState
  readonly osdmap: OSDMapState
}

/** Flags that cause a warning, in Ceph's order. */
const warnFlags = words(`
  pauserd pausewr pauserec noup nodown noout noin nobackfill norebalance norecover noscrub nodeep-scrub notieragent
  nosnaptrim`)

/** The problems that monitors find: monitors and OSDs that are down, flags of the osdmap, pools without copies. */
export function derivedHealth({ monmap, quorum, osdmap }: HealthSources): ReadonlyMap<string, HealthCheck> {
  const checks: readonly (readonly [string, HealthCheck | undefined])[] = [
    ['MON_DOWN', monDown(monmap, quorum)],
    ['OSD_DOWN', osdDown(osdmap.map)],
    ['OSDMAP_FLAGS', osdMapFlags(osdmap.flags)],
    ['POOL_NO_REDUNDANCY', poolNoRedundancy(osdmap.map)],
    ['POOL_SCRUB_FLAGS', poolScrubFlags(osdmap.map)]
  ]
  return new Map(checks.flatMap(([code, check]) => (check === undefined ? [] : [[code, check]])))
}

function warning(summary: string, count: number, detail: readonly string[]): HealthCheck {
  return { severity: 'HEALTH_WARN', summary, count, detail, muted: false }
}

/** Ceph waits before it reports this. Without a quorum nobody reports it. */
function monDown({ map, names }: MonMapState, quorum: QuorumState): HealthCheck | undefined {
  const down = names.filter(name => !quorum.has(name))
  if (down.length === 0 || quorum.members.length === 0) return undefined
  const detail = down.map(name => {
    const addrs = formatEntityAddrvec(map.mons.get(name)?.publicAddrs ?? [])
    return `mon.${name} (rank ${names.indexOf(name)}) addr ${addrs} is down (out of quorum)`
  })
  return warning(`${down.length}/${names.length} mons down, quorum ${quorum.members.join(',')}`, down.length, detail)
}

/** OSDs that are out do not count. */
function osdDown({ osdState, osdWeight }: OSDMap): HealthCheck | undefined {
  const detail = [...osdState].flatMap((state, osd) => {
    const isDown = (state & (OsdState.EXISTS | OsdState.UP)) === OsdState.EXISTS
    return isDown && osdWeight.at(osd) !== 0 ? [`osd.${osd} is down`] : []
  })
  return detail.length === 0 ? undefined : warning(`${detail.length} osds down`, detail.length, detail)
}

/** The count is the length of the text, as in Ceph. */
function osdMapFlags(flags: ReadonlySet<string>): HealthCheck | undefined {
  const set = warnFlags.filter(flag => flags.has(flag)).join(',')
  return set === '' ? undefined : warning(`${set} flag(s) set`, set.length, [])
}

function poolNoRedundancy({ pools, poolNames }: OSDMap): HealthCheck | undefined {
  const alone = [...pools].filter(([, { type, size }]) => type === PoolType.Replicated && size === 1)
  if (alone.length === 0) return undefined
  const detail = alone.map(([id]) => `pool '${poolNames.get(id)}' has no replicas configured`)
  return warning(`${alone.length} pool(s) have no replicas configured`, alone.length, detail)
}

const { NOSCRUB, NODEEP_SCRUB } = PoolFlag

/** Does not change the status, because its severity is HEALTH_OK. */
function poolScrubFlags({ pools, poolNames }: OSDMap): HealthCheck | undefined {
  const found = [...pools].filter(([, { flags }]) => (flags & (NOSCRUB | NODEEP_SCRUB)) !== 0n)
  if (found.length === 0) return undefined
  const detail = found.flatMap(([id, { flags }]) =>
    poolFlagNames(flags & (NOSCRUB | NODEEP_SCRUB)).map(flag => `Pool ${poolNames.get(id)} has ${flag} flag`)
  )
  const all = poolFlagNames(found.reduce((all, [, { flags }]) => all | flags, 0n) & (NOSCRUB | NODEEP_SCRUB))
  const summary = `Some pool(s) have the ${all.join(', ')} flag(s) set`
  return { severity: 'HEALTH_OK', summary, count: 0, detail, muted: false }
}
