import { PoolNotFoundError } from './errors.js'
import { IoContext } from './io-context.js'
import type { RadosClient } from './rados-client.js'

/** Throws a TypeError unless the value is a pool name or a pool ID. */
export function checkPoolRef(pool: unknown): void {
  if (typeof pool === 'string' || typeof pool === 'bigint' || Number.isSafeInteger(pool)) return
  throw new TypeError('The pool must be a Pool, a name (string) or an id (bigint or integer)')
}

/**
 * Finds a pool by name or ID in the client's current osdmap, and returns an IoContext for it.
 * @throws TypeError; PoolNotFoundError
 */
export function findPool(client: RadosClient, pool: string | bigint | number): IoContext {
  checkPoolRef(pool)
  for (const [id, name] of client.objecter.osdmap.newest?.poolNames ?? []) {
    if (pool === name || pool === id || pool === Number(id)) return new IoContext(client, id, name)
  }
  throw new PoolNotFoundError({ pool: String(pool), oid: '' })
}
