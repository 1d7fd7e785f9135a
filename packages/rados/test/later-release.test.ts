import { decode, encode, EntityType } from '@cephwire/codec'
import { laterRelease } from '@cephwire/codec/testing'
import {
  decodeOsdMap,
  decodeOsdMapIncremental,
  fsMapCodec,
  mgrMapCodec,
  monMapCodec,
  osdMapCodec,
  osdMapIncrementalCodec,
  serviceMapCodec
} from '@cephwire/maps'
import { decodeFront, messageCodec, osdMap, statfsReply } from '@cephwire/messages'
import { statOutput } from '@cephwire/messages/osd-ops'
import { connect } from '@cephwire/rados'
import { createTestMonitor } from '@cephwire/test-monitor'
import { expect } from 'chai'
import { stat } from '../src/steps.js'
import type { Codec } from '@cephwire/codec'
import type { EncodedMessage, MessageCodec } from '@cephwire/messages'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { Rados } from '@cephwire/rados'
import type { TestCluster } from '@cephwire/test-monitor'

/** What is inside of a message as bytes. */
const inside = new Map<string, Pick<Codec<unknown>, 'decode'>>([
  ['monmapBl', monMapCodec],
  ['fsmap', fsMapCodec],
  ['map', mgrMapCodec],
  ['serviceMap', serviceMapCodec]
])

/** A C struct, of which the clients in kernels check the length. */
const FIXED = statfsReply.type

/** Osdmaps, written again for a checksum that is right. */
function laterMaps<T>(
  codec: Codec<T>,
  maps: ReadonlyMap<number, Uint8Array>,
  read: (bytes: Uint8Array) => T
): Map<number, Uint8Array> {
  return new Map(Array.from(maps, ([epoch, bytes]) => [epoch, encode(codec, read(laterRelease(bytes, read)))]))
}

/** The message as a later release would send it. */
function later<T extends EncodedMessage>(message: T): T {
  const codec = messageCodec(message.type) as MessageCodec<object>
  let { front } = message
  if (message.type === osdMap.type) {
    const value = decodeFront(osdMap, message)
    const lax = { verifyCrc: false }
    const maps = laterMaps(osdMapCodec, value.maps, bytes => decodeOsdMap(bytes, lax))
    const incrementalMaps = laterMaps(osdMapIncrementalCodec, value.incrementalMaps, bytes =>
      decodeOsdMapIncremental(bytes, lax)
    )
    front = encode(osdMap, { ...value, maps, incrementalMaps })
  }
  const read = (front: Uint8Array): unknown => {
    const value = decodeFront(codec, { ...message, front })
    const maps = Object.entries(value).map(([name, bytes]) => {
      const codec = inside.get(name)
      return codec === undefined ? undefined : decode(codec, bytes as Uint8Array)
    })
    return [value, maps]
  }
  front = Uint8Array.from([...laterRelease(front, read), 0xfe, 0xed])
  return { ...message, version: message.version + 1, front }
}

describe('A cluster of a release that does not exist yet', () => {
  let cluster: TestCluster
  let rados: Rados
  let restore = (): void => undefined
  /** How many messages of each type came with more than a client can know. */
  const sent = new Map<string, number>()

  before(async () => {
    cluster = await createTestMonitor({ osds: 3 })
    cluster.state.osdmap.addPool('data', { pgNum: 8 })
    const first = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
    const prototype = Object.getPrototypeOf(cluster.monitor('a').sessions[0]!.connection) as {
      send: (this: Connection, message: OutgoingMessage) => void
    }
    await first.close()
    const { send } = prototype
    prototype.send = function (message) {
      if (this.peer.name.type !== EntityType.Client || message.type === FIXED) {
        send.call(this, message)
        return
      }
      const { name } = messageCodec(message.type)!
      sent.set(name, (sent.get(name) ?? 0) + 1)
      send.call(this, later(message as EncodedMessage))
    }
    restore = () => (prototype.send = send)
    rados = await connect({ monHost: cluster.monHost, key: cluster.adminKey })
  })
  after(async () => {
    restore()
    await rados.close()
    await cluster.destroy()
  })

  it('takes commands and tells its state', async () => {
    const status = (await rados.mon.command({ prefix: 'status' })).json()
    expect(status).to.have.nested.property('osdmap.num_up_osds', 3)
    expect((await rados.mon.statfs()).objects).to.be.a('number')
    expect(await rados.mon.getPoolStats(['data'])).to.have.key('data')
  })

  it('keeps objects, and places them', async () => {
    const pool = await rados.openPool('data')
    const names = Array.from({ length: 20 }, (_, i) => `object ${i}`)
    await Promise.all(names.map(name => pool.writeFull(name, Buffer.from(name))))
    const read = await Promise.all(names.map(name => pool.read(name)))
    expect(read.map(bytes => Buffer.from(bytes).toString())).to.deep.equal(names)
  })

  it('may say more of an object than is known', () => {
    const known = encode(statOutput, { size: 5n, mtime: { sec: 1, nsec: 2345 } })
    expect(stat().read(Uint8Array.from([...known, 0xfe, 0xed]), 0)).to.deep.equal({
      size: 5,
      mtime: new Date(1000),
      mtimeNsec: 2345
    })
  })

  it('is watched: all its maps, its log and its keys', async () => {
    const { mon } = rados
    const first = async <T>(watched: AsyncIterable<T>): Promise<T> => {
      for await (const update of watched) return update
      throw new Error('Nothing came')
    }
    const maps = [mon.watch.monmap(), mon.watch.mgrmap(), mon.watch.fsmap(), mon.watch.servicemap()]
    for (const watched of maps) expect((await first<{ readonly map: unknown }>(watched)).map).to.be.an('object')
    expect((await first(mon.watch.kv('config/'))).data).to.be.instanceOf(Map)
    expect((await first(mon.watch.health())).health).to.be.an('object')
  })

  it('does not send whole osdmaps for each change', async () => {
    const updates = rados.mon.watch.osdmap()
    const fulls: number[] = []
    for await (const { map, maps, diff } of updates) {
      fulls.push(maps.size)
      if (diff !== undefined) expect(diff.words).to.have.lengthOf(1)
      if (fulls.length === 5) break
      if (map.flags === cluster.state.osdmap.map.flags) {
        if (fulls.length % 2 === 1) cluster.state.osdmap.setFlag('noout')
        else cluster.state.osdmap.setFlag('noout', false)
      }
    }
    expect(fulls).to.deep.equal([1, 0, 0, 0, 0])
    expect([...sent.keys()]).to.include.members(['MMonMap', 'MOSDMap', 'MMonCommandAck', 'MOSDOpReply', 'MConfig'])
  })
})
