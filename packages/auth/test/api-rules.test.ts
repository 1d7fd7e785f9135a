import {
  authenticateLegacy,
  AuthError,
  authNone,
  authNoneService,
  cephx,
  CryptoKey,
  CryptoKeyType,
  parseAuthEntity,
  ServiceId
} from '@cephwire/auth'
import { createAuthorizerServer, createAuthServer, KeyServer } from '@cephwire/auth/server'
import { Queue } from '@cephwire/internal'
import { itReadsArgumentsAtTheCall } from '@cephwire/testing/api-rules'
import { expect } from 'chai'

describe('the API conventions in @cephwire/auth', () => {
  const entity = { ...parseAuthEntity('client.admin') }
  const service = ServiceId.Osd
  /** A request with an authentication method that no server offers. Its refusal lists the methods and modes. */
  const unknownMethod = { method: 99, peerType: 8, preferredModes: [1], payload: new Uint8Array(0) }

  itReadsArgumentsAtTheCall(['auth', 'auth-server'], {
    authenticateLegacy: async watch => {
      const messages = new Queue<never>()
      messages.end()
      const closed = { send: () => undefined, [Symbol.asyncIterator]: () => messages }
      const call = watch(authenticateLegacy)(closed, authNone({ entity }), { maxEarly: 1, monmapEpoch: 1 })
      expect(await call.catch((error: unknown) => error)).to.be.instanceOf(AuthError)
    },
    authNone: watch => watch(authNone)({ entity }).start(),
    authNoneService: watch => watch(authNoneService)({ entity, globalId: 1n, service }).start(),
    cephx: watch => watch(cephx)({ entity, key: CryptoKey.generate(CryptoKeyType.Aes), wantKeys: [service] }).start(),
    createAuthServer: watch =>
      watch(createAuthServer)({ keys: () => undefined, methods: [2], modes: [1] })
        .session()
        .begin(unknownMethod),
    createAuthorizerServer: watch =>
      watch(createAuthorizerServer)({ service, secrets: new KeyServer(), modes: [1] }).begin(unknownMethod)
  })
})
