/*
  The parameters of each public method, for the TypeError that shows the right call. Braces list the most common options.
  The compiler checks that a table is complete where its class applies it.
*/

const OP = '{ signal, timeout }'

export const monSignatures = {
  async: {
    command: ['command, { input, signal, timeout }', 'the command is one string or one object'],
    getVersion: `map, ${OP}`,
    statfs: '{ pool }',
    getPoolStats: `pools, ${OP}`,
    getOsdMaps: 'from, to, { kind }',
    log: 'text, { level, channel }',
    blocklistAdd: 'addr, { expire }',
    waitForMap: `map, epoch, ${OP}`,
    ping: `monitor, ${OP}`,
    tell: 'target, command, { input, signal, timeout }',
    listTellTargets: `target, ${OP}`,
    connectTo: `target, ${OP}`,
    connectToMds: `mds, ${OP}`,
    mgrCommand: 'command, { input, signal, timeout }',
    registerService: '{ service, daemon }',
    getConfig: '{ entity }',
    keepalive: '{ signal }',
    close: OP,
    destroy: '',
    open: 'signal'
  },
  sync: {
    watchState: '{ signal }',
    onMessage: 'handler'
  }
} as const

export const poolOpsSignatures = {
  async: {
    create: `name, ${OP}`,
    delete: `pool, ${OP}`,
    createSnapshot: `pool, name, ${OP}`,
    removeSnapshot: `pool, snapshot, ${OP}`,
    listSnapshots: `pool, ${OP}`,
    createSelfManagedSnapshot: `pool, ${OP}`,
    removeSelfManagedSnapshot: `pool, snapid, ${OP}`
  },
  sync: {}
} as const

export const watchSignatures = {
  async: {},
  sync: {
    monmap: '{ signal }',
    osdmap: '{ signal }',
    mgrmap: '{ signal }',
    fsmap: '{ signal }',
    fsmapUser: '{ signal }',
    mdsmap: '{ fscid }',
    servicemap: '{ signal }',
    config: '{ signal }',
    health: '{ signal }',
    kv: 'prefix, { signal }',
    log: 'level, { channel }',
    raw: 'name, { type }'
  }
} as const
