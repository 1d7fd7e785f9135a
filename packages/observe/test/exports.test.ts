import * as observe from '@cephwire/observe'
import * as json from '@cephwire/observe/json'
import { expect } from 'chai'

describe('@cephwire/observe', () => {
  it('@cephwire/observe and its json subpath export exactly the expected names', () => {
    expect(Object.keys(observe).sort()).to.deep.equal([
      'OsdReader',
      'STALE_AFTER_MS',
      'createHandler',
      'formatMetrics',
      'isUsageCurrent',
      'observe',
      'staleReason',
      'stringifyJson'
    ])
    expect(Object.keys(json).sort()).to.deep.equal(['checksOf', 'fields', 'list', 'number', 'text'])
  })
})
