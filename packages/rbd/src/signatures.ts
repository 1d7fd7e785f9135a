/*
  The parameters of each public method, for the TypeError that shows the right call. Braces list the most common options.
  The compiler checks that a table is complete where its class applies it.
*/

const OP = '{ signal, timeout }'

export const rbdSignatures = {
  async: {
    open: "'pool/image[@snapshot]', { writable }",
    create: "'pool/image', size, { features }",
    import: "'pool/image', source, { format }",
    remove: "'pool/image', { signal, progress }",
    rename: `'pool/image', newName, ${OP}`,
    initPool: 'pool, { force }',
    listNamespaces: `pool, ${OP}`,
    createNamespace: `pool, name, ${OP}`,
    removeNamespace: `pool, name, ${OP}`
  },
  sync: {
    list: 'pool, { namespace }'
  }
} as const

export const imageSignatures = {
  async: {
    close: OP,
    destroy: '',
    refresh: OP,
    read: '{ offset, length, encoding }',
    write: 'data, { offset }',
    discard: '{ offset, length }',
    writeZeroes: '{ offset, length }',
    flush: OP,
    resize: 'size, { allowShrink }',
    rollback: 'snapshot, { signal, progress }',
    flatten: '{ signal, progress }',
    sparsify: '{ sparseSize }',
    createSnapshot: `name, ${OP}`,
    listSnapshots: OP,
    listAllSnapshots: OP,
    protectSnapshot: `snapshot, ${OP}`,
    unprotectSnapshot: `snapshot, ${OP}`,
    renameSnapshot: `snapshot, newName, ${OP}`,
    removeSnapshot: 'snapshot, { force }',
    purgeSnapshots: OP,
    setSnapshotLimit: `limit, ${OP}`,
    getParent: OP,
    listChildren: '{ descendants }',
    getInfo: OP,
    listWatchers: OP,
    listMetadata: '{ encoding }',
    getMetadata: 'key, { encoding }',
    setMetadata: `key, value, ${OP}`,
    removeMetadata: `key, ${OP}`,
    enableFeatures: `features, ${OP}`,
    disableFeatures: `features, ${OP}`,
    checkObjectMap: '{ signal, progress }',
    rebuildObjectMap: '{ signal, progress }',
    listLockers: OP,
    lock: 'cookie, { sharedTag }',
    unlock: `cookie, ${OP}`,
    breakLock: 'locker, { blocklist }',
    exportTo: 'destination, { format }',
    exportDiffTo: 'destination, { from }',
    importDiff: 'source, { force }',
    clone: "'pool/image', { features }",
    copy: "'pool/image', { features }",
    deepCopy: "'pool/image', { flatten }"
  },
  sync: {
    at: 'snapshot',
    createReadStream: '{ start, end, encoding }',
    createWriteStream: '{ start }',
    listExtents: OP,
    diff: '{ from }',
    export: ['{ format }', 'it returns a stream, whereas image.exportTo(path) writes a file'],
    exportDiff: ['{ from }', 'it returns a stream, whereas image.exportDiffTo(path, { from }) writes a file']
  }
} as const

export const trashSignatures = {
  async: {
    move: "'pool/image', { expiresAt }",
    restore: 'image, { name }',
    remove: 'image, { force }',
    purge: `pool, ${OP}`
  },
  sync: {
    list: 'pool, { namespace }'
  }
} as const

export const configSignatures = {
  async: {
    get: `scope, name, ${OP}`,
    set: `scope, name, value, ${OP}`,
    remove: `scope, name, ${OP}`,
    list: `scope, ${OP}`,
    resolve: `name, ${OP}`
  },
  sync: {}
} as const

export const groupsSignatures = {
  async: {
    create: `'pool/group', ${OP}`,
    remove: `'pool/group', ${OP}`,
    rename: `'pool/group', newName, ${OP}`,
    list: 'pool, { namespace }',
    getId: `'pool/group', ${OP}`,
    addImage: `'pool/group', 'pool/image', ${OP}`,
    removeImage: `'pool/group', 'pool/image', ${OP}`,
    listImages: `'pool/group', ${OP}`,
    createSnapshot: `'pool/group', name, ${OP}`,
    removeSnapshot: `'pool/group', name, ${OP}`,
    renameSnapshot: `'pool/group', name, newName, ${OP}`,
    listSnapshots: `'pool/group', ${OP}`,
    rollback: "'pool/group', name, { signal, progress }"
  },
  sync: {}
} as const
