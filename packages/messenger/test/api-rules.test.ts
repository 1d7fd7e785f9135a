import { EntityType, parseEntityAddr } from '@cephwire/codec'
import { createSystemClock } from '@cephwire/internal'
import { connect, ConMode, createTcpDial, openLosslessSession } from '@cephwire/messenger'
import { accept } from '@cephwire/messenger/accept'
import { itReadsArgumentsAtTheCall } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import { transportPair } from '@cephwire/messenger/testing'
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
