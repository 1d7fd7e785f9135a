import { CephError } from '@cephwire/codec'
import { redactKeys } from '@cephwire/codec/internal'

/** Options of the `InvalidCommandError` constructor. */
export interface InvalidCommandInit extends ErrorOptions {
  readonly prefix?: string | undefined
  readonly argument?: string | undefined
  readonly allowed?: string | undefined
}

/** Error for a command that fails client-side validation (`ERR_CEPH_INVALID_COMMAND`). The command was not sent. */
export class InvalidCommandError extends CephError {
  override readonly code = 'ERR_CEPH_INVALID_COMMAND'
  /** Prefix of the invalid command, if it was recognized. */
  readonly prefix: string | undefined
  /** Name of the invalid or missing argument, if the error concerns an argument. */
  readonly argument: string | undefined
  /** Values that the argument accepts, in the notation of `ceph`: `<int[0-]>`, `replicated|erasure`. */
  readonly allowed: string | undefined

  constructor(message: string, { prefix, argument, allowed, ...options }: InvalidCommandInit = {}) {
    super(message, options)
    this.prefix = prefix && redactKeys(prefix)
    this.argument = argument && redactKeys(argument)
    this.allowed = allowed
    this.hideUnset()
  }
}
