import { PoolFlag } from '@cephwire/maps'
import { forEachConcurrent } from '@cephwire/internal'
import { tell } from '../io.js'
import { RadosFailure, tried } from './failure.js'
import { print } from './job.js'
import type { Pool, Rados } from '@cephwire/rados'
import type { Job } from './job.js'

/** `cppool POOL TARGET [--yes-i-really-mean-it]`: copies have no locators, as with `rados`. */
export async function copyPool({ rados, words: [from = '', to = ''], flags, io, op }: Job): Promise<void> {
  if (from === to) throw new RadosFailure('cannot copy pool into itself')
  await tell(io, 'WARNING: pool copy does not preserve user_version, which some apps may rely on.')
  const what = `failed to query pool ${from} for selfmanaged snaps`
  const source = await tried(what, rados.openPool(from, op))
  if (await managesSnapshots(rados, source, op)) {
    await tell(io, `WARNING: pool ${from} has selfmanaged snaps, which are not preserved`)
    await tell(io, '    by the cppool operation.  This will break any snapshot user.')
    if (flags.insists !== true) {
      const advice =
        '    If you insist on making a broken copy, you can pass\n    --yes-i-really-mean-it to proceed anyway.'
      throw new RadosFailure(advice)
    }
  }
  const failed = `error copying pool ${from} => ${to}`
  const target = await tried(`cannot open target pool: ${to}\n${failed}`, rados.openPool(to, op))
  const copied = forEachConcurrent(source.list({ allNamespaces: true, signal: io.signal }), async object => {
    const { oid, namespace, locator } = object
    const name = namespace === '' ? oid : `${namespace}/${oid}`
    await print(io, `${from}:${name}${locator === '' ? '' : `(@${locator})`} => ${to}:${name}\n`)
    await target.with({ namespace }).copy({ oid, pool: source.with({ namespace, locator }) }, oid, op)
  })
  await tried(failed, copied)
  await print(io, `successfully copied pool ${from}\n`)
}

/** Whether its snapshots are those of its users, such as images of RBD. */
async function managesSnapshots({ mon }: Rados, { id }: Pool, { signal }: Job['op']): Promise<boolean> {
  for await (const { map } of mon.watch.osdmap({ onetime: true, signal })) {
    return ((map.pools.get(id)?.flags ?? 0n) & PoolFlag.SELFMANAGED_SNAPS) !== 0n
  }
  return false
}
