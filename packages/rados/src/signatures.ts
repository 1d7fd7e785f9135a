/*
  The parameters of each public method, for the TypeError that shows the right call. Braces list the most common options.
  The compiler checks that a table is complete where its class applies it.
*/

const OP = '{ signal, timeout }'

export const radosSignatures = {
  async: {
    openPool: `name, ${OP}`,
    waitForEpoch: `epoch, ${OP}`,
    listPools: OP,
    createPool: `name, ${OP}`,
    deletePool: `pool, ${OP}`,
    keepOpen: 'work',
    close: OP,
    destroy: ''
  },
  sync: {
    iterate: 'items, { signal }',
    bind: 'pool'
  }
} as const

export const poolSignatures = {
  async: {
    keepOpen: 'work',
    read: 'oid, { offset, length, encoding }',
    stat: `oid, ${OP}`,
    write: 'oid, data, { offset }',
    writeFull: `oid, data, ${OP}`,
    append: `oid, data, ${OP}`,
    truncate: `oid, size, ${OP}`,
    remove: `oid, ${OP}`,
    copy: `from, to, ${OP}`,
    getXattr: 'oid, name, { encoding }',
    getXattrs: 'oid, { encoding }',
    setXattr: `oid, name, value, ${OP}`,
    removeXattr: `oid, name, ${OP}`,
    getOmap: 'oid, keys, { encoding }',
    setOmap: `oid, entries, ${OP}`,
    removeOmap: `oid, keys, ${OP}`,
    clearOmap: `oid, ${OP}`,
    getOmapHeader: 'oid, { encoding }',
    setOmapHeader: `oid, header, ${OP}`,
    exec: 'oid, className, method, input, { writes, encoding }',
    notify: `oid, payload, ${OP}`,
    listWatchers: `oid, ${OP}`,
    lock: `oid, name, ${OP}`,
    listLocks: `oid, ${OP}`,
    listLockers: `oid, name, ${OP}`,
    breakLock: `oid, name, locker, ${OP}`,
    createSnapshot: `name, ${OP}`,
    removeSnapshot: `snapshot, ${OP}`,
    listSnapshots: OP,
    getSnapshot: `snapshot, ${OP}`,
    listClones: `oid, ${OP}`,
    rollback: `oid, snapshot, ${OP}`,
    listInconsistentObjects: `pg, ${OP}`,
    listInconsistentSnapSets: `pg, ${OP}`
  },
  sync: {
    with: '{ namespace, snapshot }',
    listOmap: 'oid, { after, prefix, encoding }',
    listOmapKeys: 'oid, { after }',
    readOp: ['oid', 'pass options to run()'],
    writeOp: ['oid', 'pass options to run()'],
    createReadStream: 'oid, { start, end, encoding }',
    createWriteStream: 'oid, { start }',
    list: OP,
    watch: [`oid, ${OP}`, 'read the events with for await']
  }
} as const

export const readOpSignatures = {
  async: {
    run: OP
  },
  sync: {
    assertExists: '',
    assertVersion: 'version',
    checksum: '{ offset, length }',
    compareExtent: 'data, { offset }',
    compareOmap: 'key, value, comparison',
    compareXattr: 'name, value, comparison',
    exec: 'className, method, input, { encoding }',
    getOmap: 'keys, { encoding }',
    getOmapHeader: '{ encoding }',
    getXattr: 'name, { encoding }',
    getXattrs: '{ encoding }',
    listOmap: '{ after, prefix, encoding }',
    listOmapKeys: '{ after }',
    mapExtents: '{ offset, length }',
    mayFail: 'addSteps',
    read: '{ offset, length, encoding }',
    sparseRead: '{ offset, length }',
    stat: ''
  }
} as const

export const writeOpSignatures = {
  async: {
    run: OP
  },
  sync: {
    ...readOpSignatures.sync,
    create: '{ exclusive }',
    write: 'data, { offset }',
    writeFull: ['data', 'use write() for an offset'],
    append: ['data', 'use write() for an offset'],
    writeSame: 'data, { offset, length }',
    zero: '{ offset, length }',
    truncate: 'size',
    remove: '',
    setAllocHint: '{ objectSize, writeSize }',
    setXattr: 'name, value',
    removeXattr: 'name',
    setOmap: 'entries',
    setOmapHeader: 'header',
    removeOmap: 'keys',
    removeOmapRange: 'from, to',
    clearOmap: ''
  }
} as const

export const striperSignatures = {
  async: {
    read: 'name, { offset, length, encoding }',
    stat: `name, ${OP}`,
    write: 'name, data, { offset }',
    writeFull: `name, data, ${OP}`,
    append: `name, data, ${OP}`,
    truncate: `name, size, ${OP}`,
    remove: `name, ${OP}`,
    getXattr: 'name, attribute, { encoding }',
    getXattrs: 'name, { encoding }',
    setXattr: `name, attribute, value, ${OP}`,
    removeXattr: `name, attribute, ${OP}`
  },
  sync: {
    createReadStream: 'name, { start, end, encoding }',
    list: OP
  }
} as const

export const watchSignatures = {
  async: {
    ready: '',
    close: OP
  },
  sync: {}
} as const

export const lockSignatures = {
  async: {
    release: OP
  },
  sync: {
    abandon: ''
  }
} as const
