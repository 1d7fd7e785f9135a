import { getHeapStatistics } from 'node:v8'
import { crc32c, Writer } from '@cephwire/codec'
import { MessengerError } from '@cephwire/messenger'
import { encodeBanner } from '@cephwire/messenger/frames'
import { createFakeClock } from '@cephwire/messenger/testing'
import { connect, MonHuntError } from '@cephwire/mon-client'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { startTcpServer } from './support/servers.js'
import type { TcpServer } from './support/servers.js'

const SERVERS = 200
const MIB = 1024 * 1024
const KEY = 'AQDjuAJrD1s3MxAADSnFKqHL0TfhVv6KvUjAZQ=='
const HELLO = 1

/** Returns the preamble of a HELLO frame that declares the given length. */
function preamble(length: number): Uint8Array {
  const fields = new Writer().u8(HELLO).u8(1).u32(length).u16(8).bytes(new Uint8Array(20)).finish()
  return new Writer().bytes(fields).u32(crc32c(0, fields)).finish()
}

/**
 * Size limit for frames before authentication. `unfinished` has this size but lacks its last byte; `endless` exceeds
 * it.
 */
const longest = 64 * 1024
const banner = encodeBanner({ supported: 1n, required: 0n })
const unfinished = Buffer.concat([banner, preamble(longest), new Uint8Array(longest + 3)])
const endless = Buffer.concat([banner, preamble(0xffffffff), new Uint8Array(longest)])

describe('Two hundred hostile servers at the same time', function () {
  this.timeout(60_000).slow(10_000)
  let servers: TcpServer[]

  afterEach(() => Promise.all(servers.map(server => server.close())))

  /** Returns the bytes in use on the heap and in external buffers. */
  const used = (): number => {
    const { used_heap_size: heapUsed, external_memory: external } = getHeapStatistics()
    return heapUsed + external
  }

  for (const [name, bytes] of Object.entries({ unfinished, endless })) {
    it(`connecting to 200 servers that send ${name} frames uses less than 64 MiB and fails by the deadline`, async () => {
      let taken = 0
      servers = await Promise.all(
        Array.from({ length: SERVERS }, () => startTcpServer(socket => void socket.write(bytes, () => taken++)))
      )
      const clock = createFakeClock()
      const before = used()
      const errors = servers.map(({ port }) =>
        rejection(connect({ monHost: `v2:127.0.0.1:${port}`, key: KEY, config: { no_config_file: 'true' }, clock }))
      )
      let peak = 0
      while (taken < SERVERS) {
        await new Promise(resolve => setImmediate(resolve))
        peak = Math.max(peak, used() - before)
      }
      for (let i = 0; i < 100; i++) await new Promise(resolve => setImmediate(resolve))
      peak = Math.max(peak, used() - before)
      await clock.advance(10_000)
      for (const error of await Promise.all(errors)) {
        expect(
          [MonHuntError, MessengerError].some(type => error instanceof type),
          String(error)
        ).to.equal(true)
      }
      expect(peak).to.be.lessThan(64 * MIB)
    })
  }
})
