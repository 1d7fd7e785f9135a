import {
  authenticateLegacy,
  AuthError,
  authNone,
  authNoneService,
  cephx,
  cephxService,
  CryptoKey,
  CryptoKeyType,
  Keyring,
  parseAuthEntity,
  parseKey,
  ServiceId,
  TicketStore
} from '@cephwire/auth'
import { createAuthorizerServer, createAuthServer, KeyServer } from '@cephwire/auth/server'
import { Queue } from '@cephwire/internal'
import { itChecksOptions, itReadsArgumentsAtTheCall } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import { rejection } from '@cephwire/testing/async'

describe('the API conventions in @cephwire/auth', () => {
  const entity = { ...parseAuthEntity('client.admin') }
  const service = ServiceId.Osd
  /** A request with an authentication method that no server offers. Its refusal lists the methods and modes. */
  const unknownMethod = { method: 99, peerType: 8, preferredModes: [1], payload: new Uint8Array(0) }

  const silent = { send: () => undefined, [Symbol.asyncIterator]: () => new Queue<never>() }
  const legacy = (options: object): Promise<unknown> => authenticateLegacy(silent, authNone({ entity }), options)

  itChecksOptions(['auth', 'auth-server'], {
    authenticateLegacy: legacy,
    authNone: options => authNone({ entity, ...options }),
    authNoneService: options => authNoneService({ entity, globalId: 1n, service, ...options }),
    cephx: options => cephx({ entity, key: CryptoKey.generate(CryptoKeyType.Aes), ...options }),
    cephxService: options => cephxService({ tickets: new TicketStore(), service, ...options }),
    createAuthServer: options => createAuthServer({ keys: () => undefined, ...options }),
    createAuthorizerServer: options => createAuthorizerServer({ service, secrets: new KeyServer(), ...options }),
    parseKey: options => parseKey('', options),
    KeyServer: options => new KeyServer(options),
    'Keyring.parse': options => Keyring.parse('', options),
    'CryptoKey.generate': options => CryptoKey.generate(CryptoKeyType.Aes, options)
  })

  it('authenticateLegacy() gives up on a silent monitor after its timeout, or with the reason of its signal', async () => {
    expect(await rejection(legacy({ timeout: 1 }))).to.match(/did not reply to MAuth within 1 ms/)
    const controller = new AbortController()
    const aborted = rejection(legacy({ timeout: 0, signal: controller.signal }))
    controller.abort()
    expect(await aborted).to.equal(controller.signal.reason)
  })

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
