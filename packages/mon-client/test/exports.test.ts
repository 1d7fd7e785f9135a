import * as monClient from '@cephwire/mon-client'
import { expect } from 'chai'

describe('@cephwire/mon-client', () => {
  it('@cephwire/mon-client exports exactly the expected names', () => {
    expect(Object.keys(monClient).sort()).to.deep.equal([
      'CephConf',
      'CephFloat',
      'CommandOutputError',
      'ConfigError',
      'DnsError',
      'FsidMismatchError',
      'InvalidCommandError',
      'LogLevel',
      'MonClient',
      'MonClientClosedError',
      'MonClientError',
      'MonClientFullError',
      'MonCommandError',
      'MonHuntError',
      'MonOutcomeUnknownError',
      'MonSessionError',
      'MonTimeoutError',
      'MsMode',
      'TargetError',
      'authenticateLegacy',
      'connect',
      'custom',
      'defaultMonClientOptions',
      'errnoName',
      'errnoNumber',
      'errnoText',
      'kernelHuntingOptions',
      'loadCredentials',
      'monClientOptionKinds',
      'parseCephArgs',
      'parseCephConf',
      'parseMonHost',
      'resolveConfig',
      'resolveMonHost',
      'resolveMonitors',
      'splitCephArgs',
      'stringifyJson'
    ])
  })
})
