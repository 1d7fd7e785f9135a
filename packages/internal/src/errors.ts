/*
  Errors for invalid arguments, with the codes of Node's own APIs
*/
import { redactKeys } from '@cephwire/codec/internal'

/** The `code` that Node uses for each kind of invalid argument. */
export type ArgumentErrorCode = 'ERR_INVALID_ARG_TYPE' | 'ERR_INVALID_ARG_VALUE' | 'ERR_OUT_OF_RANGE'

/** Creates the TypeError or RangeError for a code. The message is redacted, since an argument could be a misplaced secret key. */
export function argumentError(
  code: ArgumentErrorCode,
  message: string,
  options?: ErrorOptions
): TypeError | RangeError {
  const Class = code === 'ERR_OUT_OF_RANGE' ? RangeError : TypeError
  return Object.assign(new Class(redactKeys(message), options), { code })
}

/** Creates a TypeError with the code ERR_INVALID_ARG_TYPE. */
export const invalidType = (message: string): TypeError => argumentError('ERR_INVALID_ARG_TYPE', message)

/** Creates a TypeError with the code ERR_INVALID_ARG_VALUE. */
export const invalidValue = (message: string, options?: ErrorOptions): TypeError =>
  argumentError('ERR_INVALID_ARG_VALUE', message, options)

/** Creates a RangeError with the code ERR_OUT_OF_RANGE. */
export const outOfRange = (message: string): RangeError => argumentError('ERR_OUT_OF_RANGE', message)
