import { CephError } from '@cephwire/codec'
import { linuxErrno } from '@cephwire/internal'
import { errnoText } from '@cephwire/mon-client'
import type { CephErrorOptions } from '@cephwire/codec'

/** `ERR_CEPH_CLI_TOOL`: a tool's command failed. The message is printed on stderr as it is. */
export class ToolError extends CephError {
  override readonly code = 'ERR_CEPH_CLI_TOOL'
  /** Exit code for `rbd` and `cephfs`, normally an errno. `rados` always exits with 1. */
  readonly exitCode: number

  constructor(message: string, { exitCode = 1, ...options }: CephErrorOptions & { readonly exitCode?: number } = {}) {
    super(message, options)
    this.exitCode = exitCode
  }
}

/**
 * Awaits a promise, and rethrows an errno error in the format of Ceph's tools: `PREFIX: (2) No such file or directory`.
 * @param prefix description of the operation, such as `error getting data/a`
 * @throws ToolError for an error with an errno; any other error is rethrown unchanged
 */
export async function withErrorPrefix<T>(prefix: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    const exitCode = errnoOf(cause)
    if (exitCode === undefined) throw cause
    throw new ToolError(`${prefix}: ${reasonOf(cause, exitCode)}`, { cause, exitCode })
  }
}

/** Returns the positive Linux errno of an error, or undefined if it has none. */
export function errnoOf(error: unknown): number | undefined {
  const { errno, code } = error as Readonly<Record<'errno' | 'code', unknown>>
  if (typeof errno !== 'number') return undefined
  // The errors of Node and of @cephwire/fs carry the host's errno.
  return CephError.isCephError(error) && !('syscall' in error) ? Math.abs(errno) : linuxErrno({ code, errno })
}

/** Formats an errno as `(2) No such file or directory`, followed by the error's hint if it has one. */
export function reasonOf(error: unknown, errno: number): string {
  // RadosTimeoutError, BlocklistedError and StriperFormatError name the probable cause.
  const { hint } = error as { readonly hint?: unknown }
  const text = `(${errno}) ${errnoText(errno)}`
  return typeof hint === 'string' ? `${text}: ${hint}` : text
}
