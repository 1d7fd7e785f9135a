import { CephError } from '@cephwire/codec'
import { ArgumentError, cephName } from '@cephwire/commands/words'
import { tell } from '../io.js'
import { whileWaiting } from '../terminal/progress.js'
import { daemon, monitors } from './endpoint.js'
import type { MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'
import type { Endpoint } from './endpoint.js'

/** Who gets a command. */
type Target =
  | { readonly kind: 'monitors' }
  /** One daemon, or the OSD that leads a placement group: a target of client.tell(). */
  | { readonly kind: 'told'; readonly target: string }
  /** All daemons of a type: `osd.*` */
  | { readonly kind: 'each'; readonly target: string }

/**
 * Finds out who gets a command: `tell osd.0 …`, `tell 1.2f …` and `pg 1.2f …` go to a daemon, others to the monitors.
 *
 * @throws ArgumentError for a target that does not exist
 */
export function targetOf([verb, who]: readonly string[]): Target {
  if (who === undefined || (verb !== 'pg' && verb !== 'tell')) return { kind: 'monitors' }
  if (/^\d+\.(?:0x)?[\da-f]+$/i.test(who)) return { kind: 'told', target: who }
  if (verb === 'pg') return { kind: 'monitors' }
  cephName.parse(who)
  if (who === '*') throw new ArgumentError('there is nobody of all types: such as osd.*')
  if (who.startsWith('client.')) throw new ArgumentError('clients take no commands')
  if (who === 'mon') return { kind: 'monitors' }
  return { kind: who.endsWith('*') ? 'each' : 'told', target: who }
}

/** The same, but reports a wrong target on stderr and returns undefined. */
export async function tryTarget(words: readonly string[], io: Io): Promise<Target | undefined> {
  try {
    return targetOf(words)
  } catch (error) {
    if (!CephError.isCephError(error)) throw error
    await tell(io, `error handling command target: ${error.message}`)
    return undefined
  }
}

export async function endpointsOf(client: MonClient, target: Target, io: Io): Promise<readonly Endpoint[]> {
  if (target.kind === 'monitors') return [monitors(client)]
  if (target.kind === 'told') return [daemon(client, target.target)]
  const targets = client.listTellTargets(target.target, { signal: io.signal })
  return (await whileWaiting('waiting for the cluster', io, targets)).map(name => daemon(client, name))
}
