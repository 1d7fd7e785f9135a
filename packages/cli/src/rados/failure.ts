import { CephError } from '@cephwire/codec'
import { errnoNumber, errnoText } from '@cephwire/mon-client'
import type { CephErrorOptions } from '@cephwire/codec'

/** `ERR_CEPH_CLI_RADOS`: what a command of `rados` or `rbd` says before it ends. */
export class RadosFailure extends CephError {
  override readonly code = 'ERR_CEPH_CLI_RADOS'
  /** Of `rbd`, which exits with the errno. `rados` exits with 1. */
  readonly exitCode: number

  constructor(message: string, { exitCode = 1, ...options }: CephErrorOptions & { readonly exitCode?: number } = {}) {
    super(message, options)
    this.exitCode = exitCode
  }
}

/**
 * Says of an error with an errno what was being done.
 *
 * @param what such as `error getting data/a`
 * @throws RadosFailure; other errors as they are
 */
export async function tried<T>(what: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (cause) {
    const exitCode = errnoOf(cause)
    if (exitCode === undefined) throw cause
    throw new RadosFailure(`${what}: ${reasonOf(cause, exitCode)}`, { cause, exitCode })
  }
}

/** Undefined for an error without one. */
function errnoOf(error: unknown): number | undefined {
  const { errno, code } = error as Readonly<Record<'errno' | 'code', unknown>>
  if (typeof errno !== 'number') return undefined
  // Errors of Node have the errno of this host, and its name as their code.
  return CephError.isCephError(error) ? Math.abs(errno) : (errnoNumber(String(code)) ?? Math.abs(errno))
}

/** `(2) No such file or directory` */
function reasonOf(error: unknown, errno: number): string {
  // RadosTimeoutError and StriperFormatError name the probable cause.
  const { hint } = error as { readonly hint?: unknown }
  const text = `(${errno}) ${errnoText(errno)}`
  return typeof hint === 'string' ? `${text}: ${hint}` : text
}
