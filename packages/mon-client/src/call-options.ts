import { checkOptions } from '@cephwire/internal'
import { invalidArgument } from './errors.js'
import { monClientOptionKinds } from './options.js'
import type { OptionKinds } from '@cephwire/internal'
import type { ConnectToOptions } from './daemons/connection.js'
import type { BlocklistAddOptions } from './requests/blocklist.js'
import type { CommandOptions } from './requests/command.js'
import type { GetConfigOptions } from './requests/get-config.js'
import type { ClusterLogOptions } from './requests/log.js'
import type { GetOsdMapsOptions } from './requests/osd-maps.js'
import type { CreatePoolOptions } from './requests/named-pools.js'
import type { RequestOptions, WaitOptions } from './requests/request.js'
import type { StatfsOptions } from './requests/stats.js'
import type { TellOptions } from './requests/tell.js'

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

/** @throws TypeError unless the argument is a string */
export function checkString(value: unknown, argument: string): void {
  if (typeof value !== 'string')
    throw invalidArgument(argument, `The ${argument} must be a string, not ${typeof value}`)
}

export const waitOptions = { signal: 'signal', timeout: 'number' } as const satisfies OptionKinds<WaitOptions>
export const requestOptions = { ...waitOptions, resend: 'boolean' } as const satisfies OptionKinds<RequestOptions>
export const createPoolOptions = {
  ...requestOptions,
  crushRule: 'size'
} as const satisfies OptionKinds<CreatePoolOptions>
export const signalOption = { signal: 'signal' } as const
export const commandOptions = { ...requestOptions, input: 'any' } as const satisfies OptionKinds<CommandOptions>
export const tellOptions = { ...commandOptions, waitForAnswer: 'boolean' } as const satisfies OptionKinds<TellOptions>
export const statfsOptions = { ...requestOptions, pool: 'any' } as const satisfies OptionKinds<StatfsOptions>
export const osdMapsOptions = {
  ...waitOptions,
  kind: ['maps', 'incrementals', 'both']
} as const satisfies OptionKinds<GetOsdMapsOptions>
export const logOptions = {
  ...waitOptions,
  level: ['debug', 'info', 'sec', 'warn', 'error'],
  channel: 'string'
} as const satisfies OptionKinds<ClusterLogOptions>
export const blocklistOptions = {
  ...waitOptions,
  expire: 'number',
  range: 'boolean'
} as const satisfies OptionKinds<BlocklistAddOptions>
export const connectToOptions = {
  ...waitOptions,
  limits: monClientOptionKinds.limits,
  keepalive: monClientOptionKinds.keepalive,
  osdmap: 'object',
  background: 'boolean'
} as const satisfies OptionKinds<ConnectToOptions>
export const getConfigOptions = {
  ...waitOptions,
  entity: 'string',
  host: 'string',
  deviceClass: 'string'
} as const satisfies OptionKinds<GetConfigOptions>
