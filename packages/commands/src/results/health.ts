/** Overall cluster health, or the severity of a health check. */
export type HealthStatus = 'HEALTH_OK' | 'HEALTH_WARN' | 'HEALTH_ERR'

/** Health check in the JSON output of `ceph health`. */
export interface HealthCheck {
  severity: HealthStatus
  summary: { message: string; count: number }
  muted: boolean
  /** Detail messages. Present only if the command has `detail: 'detail'`. */
  detail?: { message: string }[]
}

/** Muted health check, as set by `ceph health mute`. */
export interface HealthMute {
  code: string
  /** Time at which the mute expires. Absent if it never does. */
  ttl?: string
  sticky: boolean
  summary: string
  count: number
}

/** JSON output of `ceph health`. */
export interface Health {
  status: HealthStatus
  /** Active health checks by code, such as `OSD_DOWN`. */
  checks: Record<string, HealthCheck>
  mutes: HealthMute[]
}
