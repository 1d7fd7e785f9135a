import { PoolNotFoundError } from './errors.js'
import { IoContext } from './io-context.js'
import type { RadosClient } from './rados-client.js'

/** @throws TypeError for a value that is neither a name nor an id */
export function checkPoolRef(pool: unknown): void {
  if (typeof pool === 'string' || typeof pool === 'bigint' || Number.isSafeInteger(pool)) return
  throw new TypeError('The pool must be a Pool, a name (string) or an id (bigint or integer)')
}

/** Finds a pool by name or id in the client's current osdmap. @throws TypeError; PoolNotFoundError */
export function findPool(client: RadosClient, pool: string | bigint | number): IoContext {
  checkPoolRef(pool)
  for (const [id, name] of client.objecter.map.newest?.poolNames ?? []) {
    if (pool === name || pool === id || pool === Number(id)) return new IoContext(client, id, name)
  }
  throw new PoolNotFoundError({ pool: String(pool), oid: '' })
}
