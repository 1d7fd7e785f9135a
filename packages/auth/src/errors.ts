import { CephError, errnoName, errnoText, redactKeys } from '@cephwire/codec'
import type { CephErrorOptions, ErrnoName } from '@cephwire/codec'
import type { AuthBadMethod } from '@cephwire/messenger'

/** Authentication failed, or its input cannot be used. No error of this package holds a secret. */
export class AuthError extends CephError {
  override readonly code: `ERR_CEPH_AUTH${string}` | ErrnoName = 'ERR_CEPH_AUTH'
}

/** An AUTH_BAD_METHOD, or an MAuthReply with a negative result, which has no lists. */
export interface AuthRefusal extends Partial<AuthBadMethod> {
  readonly method: number
  readonly result: number
  /** Who asked: `client.admin`. */
  readonly entity?: string
  /** Whether the client asked to keep an old global_id. */
  readonly reclaim?: boolean
  /** The daemon that refused a ticket: `osd`. Default: a monitor. */
  readonly service?: string
  /** The client's key: `aes`. */
  readonly keyType?: string | undefined
  /** The monitor had accepted the key before it refused. Only msgr1 shows this. */
  readonly keyProven?: boolean
}

const EACCES = -13

/** What the refusal can mean. Monitors answer all this with the same bytes, on purpose. */
function causes({ service, keyType, keyProven }: AuthRefusal): string {
  if (service !== undefined) return 'it does not take the ticket, or has nothing for its caps'
  if (keyProven === true) return 'the key is right, but it has no caps for mon'
  const ofType = keyType === undefined ? '' : `, or keys of type ${keyType} are not allowed any more`
  return `wrong key, unknown entity, no caps for mon${ofType}`
}

/**
 * The monitor refused the client, or a daemon refused its ticket. −13 EACCES stands for a wrong key, an unknown entity, an
 * entity without caps for mon and a type of key that the cluster does not allow. −95 ENOTSUP is a method or connection mode
 * that the peer does not allow.
 */
export class AuthMethodRejectedError extends AuthError {
  /** Name of the errno, usually `EACCES`. */
  override readonly code: ErrnoName
  /** The refused method: CEPH_AUTH_*. */
  readonly method: number
  /** A negative errno of Linux. */
  readonly errno: number
  readonly allowedMethods: readonly number[]
  readonly allowedModes: readonly number[]
  /** The attempt asked to keep an old global_id. Its tickets are dropped, and a new attempt may succeed at once. */
  readonly reclaim: boolean
  /** The key is right: the entity has no caps for mon. False says nothing on msgr2. */
  readonly keyProven: boolean

  constructor(refusal: AuthRefusal, options: CephErrorOptions = {}) {
    const name = errnoName(refusal.result)
    const who = refusal.entity === undefined ? '' : ` for ${refusal.entity}`
    const { service: peer = 'Monitor' } = refusal
    const likely = refusal.result === EACCES ? `: ${causes(refusal)}` : ''
    super(
      `${peer} refused authentication method ${refusal.method}${who} with ${name} (${errnoText(refusal.result)})${likely}`,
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

/** The peer did not prove that it knows the key, so it is not who it claims to be. */
export class ServerProofError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_SERVER_PROOF'
}

/** Where a keyring is wrong. */
export interface KeyringErrorPlace extends CephErrorOptions {
  readonly file?: string | undefined
  /** From 1. */
  readonly line?: number | undefined
  /** The entity without a key. */
  readonly missingEntity?: string | undefined
}

/** A keyring or key cannot be used. The error says where and why, never what the value was. */
export class KeyringError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_KEYRING'
  readonly file: string | undefined
  /** From 1; undefined when no line is wrong. */
  readonly line: number | undefined
  /** The entity that a readable keyring has no key for; undefined when something else is wrong. */
  readonly missingEntity: string | undefined

  constructor(reason: string, place: KeyringErrorPlace = {}) {
    const { file, line } = place
    const at =
      file === undefined
        ? line === undefined
          ? ''
          : `line ${line}: `
        : `${file}${line === undefined ? '' : `:${line}`}: `
    super(at + reason, place)
    this.file = file && redactKeys(file)
    this.line = line
    this.missingEntity = place.missingEntity && redactKeys(place.missingEntity)
    this.hideUnset()
  }
}

/** The ticket for the service is missing or has expired. */
export class TicketExpiredError extends AuthError {
  override readonly code = 'ERR_CEPH_AUTH_TICKET_EXPIRED'
  /** A ServiceId. */
  readonly service: number

  constructor(service: number, serviceName: string) {
    super(`No valid ticket for ${serviceName}`)
    this.service = service
  }
}
