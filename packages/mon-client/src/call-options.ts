import { readOptions } from '@cephwire/internal'
import { invalidArgument } from './errors.js'
import type { OptionKinds } from '@cephwire/internal'
import type { RequestOptions, WaitOptions } from './requests/request.js'

/*
  Validation of the arguments of the client's methods, for callers without types
*/

/**
 * Returns a validated copy of the options of a call.
 *
 * @throws TypeError or RangeError for an invalid option; the reason of a signal that is already aborted
 */
export function checkCall<T extends { readonly signal?: AbortSignal | undefined }>(
  options: T,
  kinds: Parameters<typeof readOptions>[1],
  method: string
): T {
  options = readOptions(options, kinds, method)
  options.signal?.throwIfAborted()
  return options
}

/**
 * Validates a string argument.
 * @throws TypeError if the value is not a string
 */
export function checkString(value: unknown, argument: string): void {
  if (typeof value !== 'string')
    throw invalidArgument(argument, `The ${argument} must be a string, not ${typeof value}`)
}

export const waitOptions = { signal: 'signal', timeout: 'number' } as const satisfies OptionKinds<WaitOptions>
export const requestOptions = { ...waitOptions, resend: 'boolean' } as const satisfies OptionKinds<RequestOptions>
