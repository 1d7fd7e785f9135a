/*
  Ceph's options rbd_default_*               src/tools/rbd/Utils.cc get_default_pool_name()
*/
import { readFile, stat } from 'node:fs/promises'
import { parseCephConf } from '@cephwire/mon-client'
import { UsageError } from '../errors.js'
import { RadosFailure } from '../rados/failure.js'
import { rbdTool } from './arguments.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { RbdFlags } from './arguments.js'

const POOL_OPTION = 'rbd_default_pool'
const DEFAULT_POOL = 'rbd'

/** Options that this program does not follow, and the flag that replaces each. */
const replacements: Readonly<Record<string, keyof RbdFlags>> = {
  rbd_default_features: 'imageFeature',
  rbd_default_data_pool: 'dataPool',
  rbd_default_order: 'objectSize',
  rbd_default_stripe_unit: 'stripeUnit',
  rbd_default_stripe_count: 'stripeCount',
  rbd_default_snapshot_quiesce_mode: 'skipQuiesce'
}

/**
 * Refuses an option on the command line that `rbd` would follow for this command and this program would ignore.
 *
 * @param flags the flags that the command takes
 * @throws UsageError
 */
export function refuseIgnoredDefaults({ overrides }: CommandLine, flags: readonly (keyof RbdFlags)[]): void {
  const spellings = { ...rbdTool.valued, ...rbdTool.switches }
  for (const { option } of overrides) {
    const flag = replacements[option]
    if (flag === undefined || !flags.includes(flag)) continue
    throw new UsageError(`rbd: cephwire does not follow ${option}: use ${spellings[flag].at(-1)!}`)
  }
}

/**
 * Returns the pool of an image that is named without one: `rbd_default_pool` from the command line, ceph.conf or the monitors'
 * configuration database, in that order, or else `rbd`.
 *
 * @param timeout milliseconds to wait for the monitors; 0 for no limit
 * @throws RadosFailure if the monitors do not send their options in time; the signal's reason
 */
export async function defaultPoolOf(
  mon: MonClient,
  { overrides }: CommandLine,
  { signal, timeout }: { readonly signal: AbortSignal; readonly timeout: number }
): Promise<string> {
  const local = overrides.findLast(({ option }) => option === POOL_OPTION)?.value ?? (await poolInConfFile(mon))
  if (local !== undefined || !mon.config.monConfig) return local ?? DEFAULT_POOL
  const expired = new AbortController()
  const timer = timeout === 0 ? undefined : setTimeout(() => expired.abort(), timeout)
  try {
    for await (const options of mon.watch.config({ signal: AbortSignal.any([signal, expired.signal]) })) {
      return options.get(POOL_OPTION) ?? DEFAULT_POOL
    }
  } catch (error) {
    if (error !== expired.signal.reason) throw error
  } finally {
    clearTimeout(timer)
  }
  signal.throwIfAborted()
  throw new RadosFailure(`rbd: the monitors have not sent ${POOL_OPTION}: name the pool`)
}

async function poolInConfFile({ config: { confFile, entity } }: MonClient): Promise<string | undefined> {
  // A pipe cannot be read a second time.
  if (confFile === undefined || !(await stat(confFile)).isFile()) return undefined
  const conf = parseCephConf(await readFile(confFile, 'utf8'), confFile)
  return conf.lookup([entity.name, entity.type, 'global'], POOL_OPTION)?.value
}
