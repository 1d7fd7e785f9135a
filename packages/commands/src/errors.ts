import { CephError, redactKeys } from '@cephwire/codec'

interface InvalidCommandInit extends ErrorOptions {
  readonly prefix?: string | undefined
  readonly argument?: string | undefined
  readonly allowed?: string | undefined
}

/** `ERR_CEPH_INVALID_COMMAND`: the command is not what the cluster describes. Nothing was sent. */
export class InvalidCommandError extends CephError {
  override readonly code = 'ERR_CEPH_INVALID_COMMAND'
  /** Of the command, if it is known. */
  readonly prefix: string | undefined
  /** The argument that is wrong or missing, if it is one. */
  readonly argument: string | undefined
  /** What the argument takes, in the words of `ceph`: `<int[0-]>`, `replicated|erasure`. */
  readonly allowed: string | undefined

  constructor(message: string, { prefix, argument, allowed, ...options }: InvalidCommandInit = {}) {
    super(message, options)
    this.prefix = prefix && redactKeys(prefix)
    this.argument = argument && redactKeys(argument)
    this.allowed = allowed
    this.hideUnset()
  }
}
