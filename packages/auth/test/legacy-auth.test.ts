import { AuthError, AuthMethod, AuthMethodRejectedError, authenticateLegacy, authNone } from '@cephwire/auth'
import { defined } from '@cephwire/codec/internal'
import { Queue } from '@cephwire/internal'
import { decodeFront, encodeMessage, MAuth, MAuthReply } from '@cephwire/messages'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import type { LegacyAuthenticated, MonAuthenticator } from '@cephwire/auth'
import type { Message, OutgoingMessage } from '@cephwire/messenger'

const EMPTY = new Uint8Array(0)
const DEFAULTS = { seq: 0n, tid: 0n, priority: 0, version: 1, compatVersion: 1, middle: EMPTY, data: EMPTY }
const received = (message: OutgoingMessage): Message => ({ ...DEFAULTS, ...defined(message) })

/** A connection whose incoming messages a test provides. */
class FakeConnection {
  readonly sent: OutgoingMessage[] = []
  readonly incoming = new Queue<Message>()

  send(message: OutgoingMessage): void {
    this.sent.push(message)
  }

  [Symbol.asyncIterator](): AsyncIterableIterator<Message> {
    return this.incoming
  }
}

const entity = { type: 8, id: 'admin' } as const
const reply = (init: Partial<MAuthReply> = {}): Message =>
  received(
    encodeMessage(MAuthReply, {
      protocol: AuthMethod.Cephx,
      result: 0,
      globalId: 7n,
      resultBl: new Uint8Array(0),
      resultMsg: '',
      ...init
    })
  )
const other = (type = 4): Message => received({ type, front: new Uint8Array(0) })

/** Creates a stub cephx authenticator that records its calls and does no cryptography. */
function scripted(calls: string[]): MonAuthenticator {
  const describeCall = (what: string, bytes: Uint8Array): string => `${what} ${[...bytes].join()}`
  return {
    ...authNone({ entity }),
    method: AuthMethod.Cephx,
    hello: () => Uint8Array.of(1),
    more: payload => (calls.push(describeCall('more', payload)), Uint8Array.of(2)),
    done: (payload, { globalId }) => (calls.push(`${describeCall('done', payload)} as ${globalId}`), {})
  }
}

describe('authenticateLegacy()', () => {
  let connection: FakeConnection
  let calls: string[]

  beforeEach(() => {
    connection = new FakeConnection()
    calls = []
  })

  const run = (authenticator: MonAuthenticator, ...script: Message[]): Promise<LegacyAuthenticated> => {
    for (const message of script) connection.incoming.push(message)
    return authenticateLegacy(connection, authenticator, { maxEarly: 4, monmapEpoch: 7 })
  }
  const sent = (): MAuth[] => connection.sent.map(message => decodeFront(MAuth, received(message)))

  it('authenticateLegacy() completes the two MAuth round trips of cephx and returns the global_id', async () => {
    const script = [reply({ resultBl: Uint8Array.of(8) }), reply({ resultBl: Uint8Array.of(9), globalId: 42n })]
    expect(await run(scripted(calls), ...script)).to.deep.equal({ globalId: 42n, early: [] })
    expect(calls).to.deep.equal(['more 8', 'done 9 as 42'])
    expect(sent().map(({ protocol, authPayload }) => [protocol, ...authPayload])).to.deep.equal([
      [0, 1],
      [2, 2]
    ])
  })

  it('authenticateLegacy() completes after a single MAuthReply with the auth method "none"', async () => {
    const { globalId } = await run(authNone({ entity }), reply({ protocol: AuthMethod.None, globalId: 5n }))
    expect(globalId).to.equal(5n)
    expect(connection.sent).to.have.lengthOf(1)
  })

  it('authenticateLegacy() returns other messages received during authentication, in order', async () => {
    const between = [other(4), other(62)]
    const { early } = await run(scripted(calls), between[0]!, reply(), between[1]!, reply())
    expect(early).to.deep.equal(between)
  })

  it('authenticateLegacy() rejects with AuthError when more than maxEarly other messages arrive', async () => {
    const error = await rejection(run(scripted(calls), ...Array.from({ length: 6 }, () => other())))
    expect(error).to.be.instanceOf(AuthError)
  })

  it('authenticateLegacy() rejects when the monitor sends more than 256 KiB before authentication', async () => {
    const large = received({ type: 4, front: new Uint8Array(200 * 1024) })
    const error = await rejection(run(scripted(calls), large, reply(), large, reply()))
    expect(error).to.be.instanceOf(AuthError)
    expect(error.message).to.include('262144 bytes before authentication')
  })

  for (const result of [-1, -13, -95, -110]) {
    it(`authenticateLegacy() rejects with AuthMethodRejectedError when either MAuthReply has result ${result}`, async () => {
      for (const script of [[reply({ result })], [reply(), reply({ result })]]) {
        connection = new FakeConnection()
        const error = await rejection(run(scripted(calls), ...script))
        expect(error).to.be.instanceOf(AuthMethodRejectedError)
        expect(error).to.include({ errno: result })
      }
    })
  }

  it('authenticateLegacy() sets keyProven when the rejecting MAuthReply carries a payload', async () => {
    for (const [resultBl, keyProven] of [[new Uint8Array(0), false] as const, [Uint8Array.of(1), true] as const]) {
      connection = new FakeConnection()
      const error = await rejection(run(scripted(calls), reply(), reply({ result: -13, resultBl })))
      expect(error).to.include({ keyProven })
    }
  })

  for (const result of [1, 0x7fffffff]) {
    it(`authenticateLegacy() rejects an MAuthReply with the positive result ${result}`, async () => {
      expect(await rejection(run(scripted(calls), reply({ result })))).to.be.instanceOf(AuthError)
    })
  }

  for (const protocol of [0, 1, 4, 0xffffffff]) {
    it(`authenticateLegacy() rejects an MAuthReply for the unrequested auth method ${protocol}`, async () => {
      const error = await rejection(run(scripted(calls), reply({ protocol })))
      expect(error).to.be.instanceOf(AuthError)
      expect(error.message).to.include(String(protocol))
      expect(calls).to.deep.equal([])
    })
  }

  it('authenticateLegacy() rejects an MAuthReply truncated at any byte', async () => {
    const { front, ...rest } = encodeMessage(MAuthReply, {
      protocol: 2,
      result: 0,
      globalId: 1n,
      resultBl: new Uint8Array(3),
      resultMsg: ''
    })
    for (let length = 0; length < front.length; length++) {
      connection = new FakeConnection()
      const cut = received({ ...rest, front: front.subarray(0, length) })
      expect(await rejection(run(scripted(calls), cut)), `${length} bytes`).to.be.instanceOf(AuthError)
    }
  })

  it('authenticateLegacy() rejects an unknown option with a TypeError', async () => {
    const options = { maxEarly: 1, onphase: () => undefined }
    const error = await rejection(authenticateLegacy(connection, scripted(calls), options))
    expect(error)
      .to.be.instanceOf(TypeError)
      .and.to.match(/did you mean onPhase\?/)
  })

  it('authenticateLegacy() rejects when the connection closes during authentication', async () => {
    const closed = rejection(run(scripted(calls)))
    connection.incoming.end()
    expect(await closed).to.be.instanceOf(AuthError)
    connection = new FakeConnection()
    const cause = new Error('reset')
    const reset = rejection(run(scripted(calls), reply()))
    await new Promise(resolve => setImmediate(resolve))
    connection.incoming.end(cause)
    expect(await reset).to.equal(cause)
  })
})
