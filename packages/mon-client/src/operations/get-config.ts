import { parseAuthEntity } from '@cephwire/auth'
import { decodeFront, encodeMessage, MConfig, MGetConfig } from '@cephwire/messages'
import { withTimeout } from '../abort.js'
import { isRetryable, MonSessionError } from '../errors.js'
import { exchange, openDedicatedConnection } from '../session/mon-connection.js'
import { formatTarget } from '../session/targets.js'
import type { AuthEntity } from '@cephwire/auth'
import type { ClientContext } from '../context.js'
import type { MonTarget } from '../session/targets.js'
import type { BareRequest } from '../requests/request.js'
import type { WaitOptions } from '../call-options.js'

type GetConfigContext = Pick<ClientContext, 'config' | 'calls' | 'keeper' | 'monmaps' | 'sessionInit'>

/** Options of `getConfig()`: the entity whose configuration is requested. */
export interface GetConfigOptions extends WaitOptions {
  /** Entity name, such as `osd.3` or `client.admin`. Default: the client's own name. */
  readonly entity?: string | undefined
  /**
   * Host name that `host:` masks are matched against. Default: `config.host` if `entity` is omitted, otherwise
   * none.
   */
  readonly host?: string | undefined
  /** OSD device class that `class:` masks are matched against. */
  readonly deviceClass?: string | undefined
}

/**
 * Timeout of the attempt to fetch the configuration from one monitor. It does not apply to the last monitor to be
 * tried.
 */
const ATTEMPT_TIMEOUT_MS = 3000

/**
 * Fetches an entity's options from the monitors' config database. Uses a separate connection, because on the main
 * session the reply could not be distinguished from an update of the `config` subscription.
 */
export async function getConfig(
  { config: local, calls, keeper, monmaps, sessionInit }: GetConfigContext,
  { entity, host, deviceClass, ...options }: GetConfigOptions
): Promise<ReadonlyMap<string, string>> {
  const name = entity === undefined ? sessionInit.credentials.entity : parseAuthEntity(entity)
  const request = getConfigRequest(name, host ?? (entity === undefined ? local.host : ''), deviceClass)
  const fetchFrom = async (target: MonTarget, signal: AbortSignal): Promise<ReadonlyMap<string, string>> => {
    const own = await openDedicatedConnection(target, sessionInit, signal)
    return request.decode(await exchange(own, request.encode(1n), ({ type }) => type === request.replyType, signal))
  }
  const current = keeper.session?.target
  const isOther = (target: MonTarget): boolean =>
    current === undefined || formatTarget(target) !== formatTarget(current)
  const targets = [...(current === undefined ? [] : [current]), ...monmaps.addresses.filter(isOther)]
  return calls.withTimeout(request.operation, options, async signal => {
    // The monitor of the current session may have died without closing the connection.
    for (const [i, target] of targets.entries()) {
      const timeout = i + 1 < targets.length ? ATTEMPT_TIMEOUT_MS : 0
      try {
        return await withTimeout(request.operation, { timeout, signal }, sessionInit.clock, signal =>
          fetchFrom(target, signal)
        )
      } catch (error) {
        signal.throwIfAborted()
        if (timeout === 0 || !isRetryable(error)) throw error
      }
    }
    throw new MonSessionError('No monitor address is known')
  })
}

/**
 * Creates the MGetConfig request for the options in the monitors' config database that apply to an entity. Needs no
 * caps.
 *
 * The reply has no tid and looks like an update of the `config` subscription, which may arrive at any time. A client
 * with that subscription must use another connection.
 *
 * @param host the entity's host, for masks by host or CRUSH location; may be empty
 * @param deviceClass an OSD's device class, for masks by class
 */
export function getConfigRequest(
  entity: AuthEntity,
  host: string,
  deviceClass = ''
): BareRequest<ReadonlyMap<string, string>> {
  return {
    operation: 'config of an entity',
    encode: tid => ({ tid, ...encodeMessage(MGetConfig, { name: entity, host, deviceClass }) }),
    replyType: MConfig.type,
    readOnly: true,
    decode: reply => decodeFront(MConfig, reply).config
  }
}
