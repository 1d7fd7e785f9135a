import { CephError, Errno, errnoName, errnoText } from '@cephwire/codec'
import { redactKeys } from '@cephwire/codec/internal'
import type { CephErrorOptions, ErrnoName, Optional } from '@cephwire/codec'
import type { AuthBadMethod } from '@cephwire/messenger'

/** Base class of authentication errors, including invalid keys and keyrings. These errors never contain secrets. */
export class AuthError extends CephError {
  override readonly code: `ERR_CEPH_AUTH${string}` | ErrnoName = 'ERR_CEPH_AUTH'
}

/**
 * Details of a rejection: an AUTH_BAD_METHOD frame, or a failed MAuthReply, which lists no allowed methods or modes.
 */
export interface AuthRefusal extends Optional<AuthBadMethod> {
  readonly method: number
  readonly result: number
  /** The entity that tried to authenticate, such as `client.admin`. */
  readonly entity?: string | undefined
  /** Whether the client tried to reclaim an old global_id. */
  readonly reclaim?: boolean | undefined
  /** Type of the daemon that rejected the client, such as `osd`. Default: a monitor. */
  readonly service?: string | undefined
  /** Type of the client's key, such as `aes`. */
  readonly keyType?: string | undefined
  /** Whether the monitor verified the key before it rejected the client. Detectable only on msgr1. */
  readonly keyProven?: boolean | undefined
}

/** Returns the possible causes of an EACCES. Monitors deliberately send the same reply for all of them. */
function causes({ service, keyType, keyProven }: AuthRefusal): string {
  if (service !== undefined) {
    const ofDaemon = "the daemon's rotating keys are out of date (check its clock and its connection to the monitors)"
    return `the ticket is invalid or grants no caps for this service, or ${ofDaemon}`
  }
  if (keyProven === true) return 'the key is correct, but the entity has no caps for mon'
  const ofType = keyType === undefined ? '' : `, or keys of type ${keyType} are not allowed any more`
  return `wrong key, unknown entity, no caps for mon${ofType}`
}

/**
 * Thrown when a monitor rejects the client, or a daemon rejects its ticket. EACCES (−13) means a wrong key, an unknown
 * entity, an entity without mon caps, or a key type that the cluster does not allow. ENOTSUP (−95) means that the peer
 * does not allow the auth method or connection mode.
 */
export class AuthMethodRejectedError extends AuthError {
  /** Name of the errno, usually `EACCES`. */
  override readonly code: ErrnoName
  /** The rejected auth method: a CEPH_AUTH_* value. */
  readonly method: number
  /** A negative Linux errno. */
  readonly errno: number
  readonly allowedMethods: readonly number[]
  readonly allowedModes: readonly number[]
  /**
   * Whether the attempt tried to reclaim a global_id. If so, its tickets were dropped and an immediate retry may
   * succeed.
   */
  readonly reclaim: boolean
  /** Whether the key is known to be correct, so that missing mon caps are the cause. Not detectable on msgr2. */
  readonly keyProven: boolean

  constructor(refusal: AuthRefusal, options: CephErrorOptions = {}) {
    const name = errnoName(refusal.result)
    const forEntity = refusal.entity === undefined ? '' : ` for ${refusal.entity}`
    const { service: peer = 'Monitor' } = refusal
    const hint = refusal.result === -Errno.EACCES ? `: ${causes(refusal)}` : ''
    super(
      `${peer} refused authentication method ${refusal.method}${forEntity} with ${name} (${errnoText(refusal.result)})${hint}`,
      options
    )
    this.method = refusal.method
    this.errno = refusal.result
    this.code = name
    this.allowedMethods = refusal.allowedMethods ?? []
    this.allowedModes = refusal.allowedModes ?? []
    this.reclaim = refusal.reclaim ?? false
    this.keyProven = refusal.keyProven ?? false
  }
}

/** Thrown when mutual authentication fails: the peer did not prove that it has the shared key. */
export class ServerProofError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_SERVER_PROOF'
}

/** Options of KeyringError, which locate the problem in a keyring. */
export interface KeyringErrorOptions extends CephErrorOptions {
  readonly file?: string | undefined
  /** The 1-based line number. */
  readonly line?: number | undefined
  /** The entity for which the keyring has no key. */
  readonly missingEntity?: string | undefined
}

/**
 * Thrown for an invalid keyring or key, or a missing key. It reports the location and reason, but never the offending
 * value.
 */
export class KeyringError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_KEYRING'
  readonly file: string | undefined
  /** The 1-based line number, or undefined if the error does not concern a specific line. */
  readonly line: number | undefined
  /** The entity for which a valid keyring has no key. Undefined for other keyring errors. */
  readonly missingEntity: string | undefined
  /**
   * Set if there is no keyring, if a keyring was found in place of a bare key or the reverse, or if a key itself is invalid.
   * Undefined for other keyring errors.
   */
  readonly reason: 'no-file' | 'wrong-kind' | 'invalid-key' | undefined

  constructor(message: string, options: KeyringErrorOptions & { readonly reason?: KeyringError['reason'] } = {}) {
    const { file, line } = options
    const at =
      file === undefined
        ? line === undefined
          ? ''
          : `line ${line}: `
        : `${file}${line === undefined ? '' : `:${line}`}: `
    super(at + message, options)
    this.reason = options.reason
    this.file = file && redactKeys(file)
    this.line = line
    this.missingEntity = options.missingEntity && redactKeys(options.missingEntity)
    this.hideUnset()
  }
}

/** Thrown when the ticket for a service is missing or has expired. */
export class TicketExpiredError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_TICKET_EXPIRED'
  /** The ServiceId of the missing or expired ticket. */
  readonly service: number

  constructor(service: number, serviceName: string) {
    super(`No valid ticket for ${serviceName}`)
    this.service = service
  }
}
