/*
  The methods of MonClient that wait for the cluster. Each row is tested for the API conventions (api-rules.test.ts), with
  close() and destroy() (calls.test.ts), and at a frozen monitor (session/availability.test.ts).

  A call has to succeed on a test cluster with a manager, after prepareCluster(). If its tests time out, the test monitor
  probably has no handler for its message, or `Core.#route()` no case for the reply.
*/
import type { MonClient, PoolOps } from '@cephwire/mon-client'
import type { MethodEntry } from '@cephwire/testing/api-rules'

interface RequestEntry<Subject> extends MethodEntry<Subject> {
  readonly call: (subject: Subject, options: object) => Promise<unknown>
  /** Whether the call modifies the cluster. */
  readonly changes?: true
  /** Whether the call is about one monitor, so that no other can answer it. */
  readonly isForOneMonitor?: true
}

/** Creates the pools and snapshots that the calls name, and closes the client. */
export async function prepareCluster(admin: MonClient): Promise<void> {
  await admin.command({ prefix: 'config set', who: 'mon', name: 'mon_allow_pool_delete', value: 'true' })
  await admin.command({ prefix: 'config-key set', key: 'app/colour', val: 'blue' })
  for (const pool of ['data', 'doomed', 'images']) await admin.pools.create(pool)
  await admin.pools.createSnapshot('data', 'monday')
  await admin.pools.createSelfManagedSnapshot('images')
  await admin.log('prepared')
  await admin.close()
}

export const clientRequests: Readonly<Record<string, RequestEntry<MonClient>>> = {
  command: {
    call: (mon, options) => mon.command({ prefix: 'config-key set', key: 'key', val: 'value' }, options),
    changes: true,
    bytes: true,
    refused: ['ENOENT', mon => mon.command({ prefix: 'config-key get', key: 'missing' })]
  },
  mgrCommand: {
    call: (mon, options) => mon.mgrCommand({ prefix: 'config-key set', key: 'key', val: 'value' }, options),
    changes: true,
    bytes: true,
    refused: ['EINVAL', mon => mon.mgrCommand('no such command')]
  },
  tell: {
    call: (mon, options) => mon.tell('mon.a', { prefix: 'version' }, options),
    isForOneMonitor: true,
    bytes: true,
    refused: ['ENOENT', mon => mon.tell('osd.99', 'version')]
  },
  listTellTargets: { call: (mon, options) => mon.listTellTargets('osd.*', options) },
  getVersion: { call: (mon, options) => mon.getVersion('monmap', options), result: { newest: 1, oldest: 1 } },
  statfs: {
    call: (mon, options) => mon.statfs({ pool: 'data', ...options }),
    refused: ['ENOENT', mon => mon.statfs({ pool: 'missing' })]
  },
  getPoolStats: { call: (mon, options) => mon.getPoolStats(['data'], options), wire: ['stat'] },
  getOsdMaps: { call: (mon, options) => mon.getOsdMaps(2, 3, options), bytes: true },
  getConfig: { call: (mon, options) => mon.getConfig(options) },
  log: { call: (mon, options) => mon.log('text', options), changes: true },
  blocklistAdd: { call: (mon, options) => mon.blocklistAdd('10.0.0.1:0/1234', options), changes: true },
  waitForMap: { call: (mon, options) => mon.waitForMap('osdmap', 1, options) },
  ping: {
    call: (mon, options) => mon.ping('a', options),
    isForOneMonitor: true,
    refused: ['ENOENT', mon => mon.ping('z')]
  },
  keepalive: { call: (mon, options) => mon.keepalive(options), isForOneMonitor: true },
  connectTo: { call: async (mon, options) => (await mon.connectTo('mon.a', options)).destroy(), isForOneMonitor: true }
}

export const poolRequests: Readonly<Record<keyof PoolOps, RequestEntry<PoolOps>>> = {
  create: {
    call: (pools, options) => pools.create('new', options),
    changes: true,
    refused: ['EEXIST', pools => pools.create('data')]
  },
  remove: {
    call: (pools, options) => pools.remove('doomed', options),
    changes: true,
    refused: ['ENOENT', pools => pools.remove('missing')]
  },
  createSnapshot: {
    call: (pools, options) => pools.createSnapshot('data', 'friday', options),
    changes: true,
    refused: ['ENOENT', pools => pools.createSnapshot('missing', 'monday')]
  },
  removeSnapshot: {
    call: (pools, options) => pools.removeSnapshot('data', 'monday', options),
    changes: true,
    refused: ['ENOENT', pools => pools.removeSnapshot('data', 'missing')]
  },
  listSnapshots: {
    call: (pools, options) => pools.listSnapshots('data', options),
    refused: ['ENOENT', pools => pools.listSnapshots('missing')]
  },
  createSelfManagedSnapshot: {
    call: (pools, options) => pools.createSelfManagedSnapshot('images', options),
    changes: true,
    refused: ['ENOENT', pools => pools.createSelfManagedSnapshot('missing')]
  },
  removeSelfManagedSnapshot: {
    call: (pools, options) => pools.removeSelfManagedSnapshot('images', 2n, options),
    changes: true,
    refused: ['ENOENT', pools => pools.removeSelfManagedSnapshot('missing', 1n)]
  }
}

/** The rows of both tables, with calls that take only the client. */
export const requests = [
  ...Object.entries(clientRequests).map(([name, entry]) => ({
    ...entry,
    name,
    call: (mon: MonClient) => entry.call(mon, {})
  })),
  ...Object.entries(poolRequests).map(([name, entry]) => ({
    ...entry,
    name: `pools.${name}`,
    call: (mon: MonClient) => entry.call(mon.pools, {})
  }))
]
