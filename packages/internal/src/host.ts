/*
  Facts about the host that differ between operating systems, or that a slim container lacks
*/
import { constants, homedir } from 'node:os'
import { getSystemErrorMap } from 'node:util'
import { Errno, errnoNumber } from '@cephwire/codec'

let errnos: ReadonlyMap<string, number> | undefined

/** Returns the `errno` of Node's system errors by their `code`: ENOTEMPTY is -39 on Linux, and -66 on macOS. */
export function hostErrnos(): ReadonlyMap<string, number> {
  // libuv has its own numbers on Windows, but it does not know all errors of the C library.
  errnos ??= new Map([
    ...Object.entries(constants.errno).map(([code, errno]) => [code, -errno] as const),
    ...[...getSystemErrorMap()].map(([errno, [code]]) => [code, errno] as const)
  ])
  return errnos
}

/** Returns the positive Linux errno of an error that has the host's; EIO if Linux has no such error. */
export function linuxErrno({ code, errno }: { readonly code: unknown; readonly errno: number }): number {
  const [name = ''] = [...hostErrnos()].find(([, number]) => number === errno) ?? []
  return errnoNumber(String(code)) ?? errnoNumber(name) ?? Errno.EIO
}

type Environment = Readonly<Record<string, string | undefined>>

/** Returns Ceph's `$home`. It is empty for a uid that has neither HOME nor an entry in the user database. */
export function homeDirectory(env: Environment): string {
  try {
    return env['HOME'] ?? homedir()
  } catch {
    return ''
  }
}

/** Returns Ceph's `$programdata`. On Windows, `process.env` ignores the letter case of names, but a copy of it does not. */
export const programDataDirectory = (env: Environment): string => env['ProgramData'] ?? process.env['ProgramData'] ?? ''
