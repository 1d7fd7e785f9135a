import { formatUtime, utimeCodec } from '@cephwire/codec'
import { withOwnJson } from '@cephwire/codec/internal'
import { bool, byteString, like, list, map, s64, since, struct, u8 } from '@cephwire/codec/struct'
import type { Value } from '@cephwire/codec/struct'

/** Health severity levels: `health_status_t` in src/include/health.h. */
export const HealthStatus = { ERR: 0, WARN: 1, OK: 2 } as const
export type HealthStatus = (typeof HealthStatus)[keyof typeof HealthStatus]

const names: ReadonlyMap<number, string> = new Map(
  Object.entries(HealthStatus).map(([name, status]) => [status, `HEALTH_${name}`])
)

/** Returns the name of a health status, such as `HEALTH_WARN` for 1. Like Ceph, returns '' for an unknown status. */
export function healthStatusName(status: number): string {
  return names.get(status) ?? ''
}

const check = struct(
  { v: 2, compat: 1 },
  {
    /** Severity: a {@link HealthStatus}. Unknown numbers are preserved. */
    severity: like(u8, { json: healthStatusName }),
    summary: byteString,
    detail: list(byteString),
    /** Number of affected items; 0 before struct_v 2 (Octopus). */
    count: since(2, s64)
  }
)

/** Codec for one failing health check: `health_check_t` in src/mon/health_check.h. */
export const healthCheckCodec = withOwnJson(
  like(check, {
    json(value) {
      const { severity, summary, detail, count } = check.json(value)
      return { severity, summary: { message: summary, count }, detail: detail.map(message => ({ message })) }
    }
  })
)

const checkMap = struct(
  { v: 1, compat: 1 },
  { /** Health checks, keyed by a code such as `OSD_DOWN`. */ checks: map(byteString, healthCheckCodec) }
)

/** Codec for `health_check_map_t`: the failing health checks that one cluster component reports. */
export const healthCheckMapCodec = withOwnJson(like(checkMap, { json: value => checkMap.json(value).checks }))

/** Codec for `health_mute_t`: a health check that an operator has muted. */
export const healthMuteCodec = withOwnJson(
  struct(
    { v: 1, compat: 1 },
    {
      code: byteString,
      /** Expiry time of the mute; zero if it never expires. */
      ttl: like(utimeCodec, { json: ttl => (ttl.sec === 0 && ttl.nsec === 0 ? undefined : formatUtime(ttl)) }),
      /** Whether the mute persists after the check clears or gets worse. */
      sticky: bool,
      /** Summary of the health check at the time it was muted. */
      summary: byteString,
      /** Number of affected items that the health check reported when it was muted. */
      count: s64
    }
  )
)
/** A health check that an operator has muted: `health_mute_t`. */
export type HealthMute = Value<typeof healthMuteCodec>

/** Converts health checks to JSON, keyed by code, as in `ceph health detail -f json` but without `muted`. */
export const healthCheckMapToJson = healthCheckMapCodec.json
