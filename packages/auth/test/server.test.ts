import { expect } from 'chai'
import * as server from '@cephwire/auth/server'

describe('@cephwire/auth/server', () => {
  it('the server entry point exports exactly the expected names', () => {
    expect(Object.keys(server)).to.have.members([
      'AuthSession',
      'KeyServer',
      'createAuthNoneServer',
      'createAuthServer',
      'createAuthorizerServer'
    ])
  })
})
