import { checkOptions } from '@cephwire/internal'
import { invalidArgument } from './errors.js'
import type { OptionKinds } from '@cephwire/internal'
import type { RequestOptions, WaitOptions } from './requests/request.js'

/*
  Validation of the arguments of the client's methods, for callers without types
*/

/**
 * Validates the options of a call.
 *
 * @throws TypeError or RangeError for an invalid option; the reason of a signal that is already aborted
 */
export function checkCall(
  options: { readonly signal?: AbortSignal | undefined },
  kinds: Parameters<typeof checkOptions>[1],
  method: string
): void {
  checkOptions(options, kinds, method)
  options.signal?.throwIfAborted()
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
