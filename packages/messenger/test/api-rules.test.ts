import { PassThrough } from 'node:stream'
import { EntityType, parseEntityAddr } from '@cephwire/codec'
import { createSystemClock } from '@cephwire/internal'
import {
  ConMode,
  connect,
  createTcpDial,
  defaultMessengerLimits,
  formatFrameRecord,
  openLosslessSession,
  systemClock
} from '@cephwire/messenger'
import { accept } from '@cephwire/messenger/accept'
import { itChecksOptions, itReadsArgumentsAtTheCall } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import { createMemoryNetwork, transportPair } from '@cephwire/messenger/testing'
import { rejection } from '@cephwire/testing/async'
import { crcOpen, FrameDecoder } from '@cephwire/messenger/frames'
import type { Connection, ConnectInit } from '@cephwire/messenger'

const addr = parseEntityAddr('v1:10.0.0.1:6789/0')
const common = { limits: { closeTimeout: 100 }, keepalive2: { interval: 60_000 } }

/** Connects a client to a server in memory, and returns the client's connection. */
async function connectPair(init: Partial<ConnectInit>, open = connect, serve = accept): Promise<Connection> {
  const [near, far] = transportPair(addr)
  const [client, server] = await Promise.all([
    open({ addr, dial: () => near, preferredModes: [ConMode.Crc], self: { nonce: 1 }, ...common, ...init }),
    serve(far, { protocol: 'msgr1', addrs: [addr], name: { type: EntityType.Mon, num: 0n }, ...common })
  ])
  void client.closed.then(() => server.destroy())
  return client
}

describe('the API conventions in @cephwire/messenger', () => {
  itReadsArgumentsAtTheCall(['messenger', 'messenger-accept'], {
    connect: async watch => (await connectPair({}, watch(connect))).close(),
    accept: async watch => (await connectPair({}, connect, watch(accept))).close(),
    async openLosslessSession(watch) {
      const session = await watch(openLosslessSession)({ connect: attempt => connectPair(attempt) })
      session.send({ type: 1, front: new Uint8Array(1) })
      await watch(session.acknowledged.bind(session))({})
      await session.close()
    },
    createTcpDial: watch => watch(createTcpDial)({ ref: false })
  })

  const context = { peer: '', phase: '' }
  const server = { protocol: 'msgr1', addrs: [addr], name: { type: EntityType.Mon, num: 0n } } as const
  const openers = {
    connect: (options: object) => connect({ addr, dial: () => transportPair()[0], ...options }),
    accept: (options: object) => accept(transportPair()[0], { ...server, ...options })
  }

  itChecksOptions(['messenger', 'messenger-accept', 'messenger-frames', 'messenger-testing'], {
    ...openers,
    openLosslessSession: options => openLosslessSession({ connect: attempt => connectPair(attempt), ...options }),
    createTcpDial,
    createMemoryNetwork: options => createMemoryNetwork({ clock: systemClock, random: () => 0, ...options }),
    crcOpen: options => crcOpen(1, context, options),
    FrameDecoder: options =>
      new FrameDecoder({ open: crcOpen(1, context), limits: defaultMessengerLimits, context, ...options }),
    formatFrameRecord: options => formatFrameRecord({ direction: 'in', at: 0, tag: 0, name: '', lengths: [] }, options),
    async keepalive2(options) {
      const connection = await connectPair({})
      return connection.keepalive2(options).finally(() => connection.destroy())
    }
  })

  for (const [name, open] of Object.entries(openers)) {
    it(`${name}() checks its nested options`, async () => {
      for (const options of [{ limits: { maxDataByte: 1 } }, { keepalive2: { intervall: 1 } }, { keepalive2: false }]) {
        expect(await rejection(open(options))).to.be.instanceOf(TypeError)
      }
      for (const options of [{ limits: { maxQueuedMessages: 0 } }, { keepalive2: { interval: 0 } }]) {
        expect(await rejection(open(options))).to.be.instanceOf(RangeError)
      }
    })
  }

  it('a timeout of 0 sets no timer', async () => {
    const clock = { ...systemClock, setTimer: () => expect.fail('a timer was set') }
    const connection = await connectPair({
      clock,
      keepalive2: undefined,
      limits: { handshakeTimeout: 0, closeTimeout: 0 }
    })
    await connection.close()
    expect(await connection.closed).to.equal(undefined)
  })

  it('accept() of a bare Duplex, and send() without a type, throw a TypeError that says what to do', async () => {
    expect(await rejection(accept(new PassThrough() as never, server))).to.match(/TypeError.*socketTransport/)
    const connection = await connectPair({})
    expect(() => connection.send({ front: new Uint8Array(0) } as never)).to.throw(TypeError, '{ type, front }')
    connection.destroy()
  })

  it('connect() completes a part of the option keepalive2 with the defaults of the rest', async () => {
    const timers: [millis: number, callback: () => void][] = []
    const setTimer = (millis: number, callback: () => void): (() => void) => (timers.push([millis, callback]), () => 0)
    const clock = { ...createSystemClock(), now: () => 0, setTimer }
    for (const [keepalive2, interval, firstCheck] of [
      [{ interval: 60_000 }, 60_000, 30_000],
      [{ interval: undefined, timeout: 5000 }, 10_000, 5000]
    ] as const) {
      const connection = await connectPair({ clock, keepalive2 })
      timers.at(-1)![1]()
      expect(timers.slice(-2).map(([millis]) => millis)).to.deep.equal([interval, firstCheck])
      connection.destroy()
    }
  })
})
