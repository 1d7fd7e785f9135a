import * as testMonitor from '@cephwire/test-monitor'
import { expect } from 'chai'

describe('@cephwire/test-monitor', () => {
  it('@cephwire/test-monitor exports exactly the expected names', () => {
    expect(Object.keys(testMonitor).sort()).to.deep.equal([
      'ClusterState',
      'CommandArgs',
      'CommandError',
      'CommandFlag',
      'CommandTable',
      'Errno',
      'JsonFormatError',
      'MonCap',
      'TestCluster',
      'TestManager',
      'TestMonitor',
      'TestMonitorError',
      'TestOsd',
      'createTestCluster',
      'createTestMonitor',
      'defaultTestMonitorLimits',
      'formatJson',
      'runTestMonitor'
    ])
  })
})
