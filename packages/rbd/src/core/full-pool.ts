import type { Pool } from '@cephwire/rados'

/** Returns a pool whose ops are allowed even if it is full. Watches and locks use it, since removing data needs them. */
export const fullTry = (pool: Pool): Pool => pool.with({ full: 'try' })

/** Returns a copy of an image context whose ops are allowed even if the pool is full. Used for removals, which free space. */
export const withFullTry = <T extends { readonly pool: Pool }>(image: T): T => ({ ...image, pool: fullTry(image.pool) })
