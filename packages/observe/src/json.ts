/// <reference types="node" preserve="true" />
/* Lenient accessors for JSON from the cluster. A value of an unexpected type reads as empty. */
import type { HealthStatus } from '@cephwire/commands/results'

/** Returns the value if it is an object, otherwise `{}`. */
export function fields(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {}
}

/** Returns the value if it is an array, otherwise `[]`. */
export function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : []
}

/** Returns the value if it is a finite number, otherwise 0. */
export function number(value: unknown): number {
  return typeof value === 'number' && Number.isFinite(value) ? value : 0
}

/** Returns the value if it is a string, otherwise `''`. */
export function text(value: unknown): string {
  return typeof value === 'string' ? value : ''
}

/** A health check with its details, as in `ceph health detail`. */
export interface HealthCheck {
  /** Health check code, such as `MON_DOWN`. */
  readonly code: string
  /** Severity of the check: `HEALTH_WARN`, `HEALTH_ERR`, or `HEALTH_OK` for one that only informs. */
  readonly severity: HealthStatus
  readonly message: string
  readonly detail: readonly string[]
  readonly muted: boolean
}

/** Returns the checks in the JSON of `ceph health detail`. */
export function checksOf(health: { readonly checks: unknown }): readonly HealthCheck[] {
  return Object.entries(fields(health.checks)).map(([code, check]) => {
    const { severity, summary, detail, muted } = fields(check)
    return {
      code,
      severity: text(severity) as HealthStatus,
      message: text(fields(summary)['message']),
      detail: list(detail).map(each => text(fields(each)['message'])),
      muted: muted === true
    }
  })
}
