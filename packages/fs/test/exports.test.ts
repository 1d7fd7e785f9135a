import * as api from '@cephwire/fs'
import { describeExamples } from '@cephwire/tools/examples'
import { expect } from 'chai'

describe('@cephwire/fs', () => {
  it('@cephwire/fs exports exactly the documented values', () => {
    expect(Object.keys(api).sort()).to.deep.equal([
      'BigIntStats',
      'CephFs',
      'CephFsClosedError',
      'CephFsError',
      'CephFsTimeoutError',
      'Dir',
      'Dirent',
      'EvictedError',
      'FileHandle',
      'FsPromises',
      'MdsProtocolError',
      'ReadStream',
      'Stats',
      'WriteStream',
      'connect',
      'constants',
      'stringifyJson'
    ])
  })
})

// real/readme.ts runs the examples.
describeExamples(import.meta.url)
