/*
  Ceph's options rbd_default_*               src/tools/rbd/Utils.cc get_default_pool_name()
*/
import { readFile, stat } from 'node:fs/promises'
import { parseCephConf } from '@cephwire/mon-client'
import { UsageError } from '../errors.js'
import { ToolError } from '../tool-error.js'
import { rbdTool } from './arguments.js'
import type { MonClient } from '@cephwire/mon-client'
import type { CommandLine } from '../client.js'
import type { RbdFlags } from './arguments.js'

const POOL_OPTION = 'rbd_default_pool'
const DEFAULT_POOL = 'rbd'

/** The `rbd_default_*` options that cephwire does not honour, each with the flag to use instead. */
const replacements: Readonly<Record<string, keyof RbdFlags>> = {
  rbd_default_features: 'imageFeature',
  rbd_default_data_pool: 'dataPool',
  rbd_default_order: 'objectSize',
  rbd_default_stripe_unit: 'stripeUnit',
  rbd_default_stripe_count: 'stripeCount',
  rbd_default_snapshot_quiesce_mode: 'skipQuiesce'
}

/**
 * Rejects an `rbd_default_*` option on the command line that Ceph's `rbd` would honour and cephwire would ignore.
 * @param flags the flags that the command accepts
 * @throws UsageError
 */
export function refuseIgnoredDefaults({ overrides }: CommandLine, flags: readonly (keyof RbdFlags)[]): void {
  const spellings = { ...rbdTool.valueFlags, ...rbdTool.booleanFlags }
  for (const { option } of overrides) {
    const flag = replacements[option]
    if (flag === undefined || !flags.includes(flag)) continue
    throw new UsageError(`rbd: cephwire does not support ${option}: use ${spellings[flag].at(-1)!}`)
  }
}

/**
 * Returns the pool to use when an image spec names none. `rbd_default_pool` is looked up on the command line, then in
 * ceph.conf, then in the monitors' configuration database. If it is not set, the pool is `rbd`.
 * @param timeout milliseconds to wait for the monitors, or 0 for no limit
 * @throws ToolError if the monitors do not send their configuration in time
 * @throws the signal's reason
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
  throw new ToolError(`rbd: timed out reading ${POOL_OPTION} from the monitors; specify the pool`)
}

async function poolInConfFile({ config: { confFile, entity } }: MonClient): Promise<string | undefined> {
  // A pipe cannot be read a second time.
  if (confFile === undefined || !(await stat(confFile)).isFile()) return undefined
  const conf = parseCephConf(await readFile(confFile, 'utf8'), confFile)
  return conf.lookup([entity.name, entity.type, 'global'], POOL_OPTION)?.value
}
