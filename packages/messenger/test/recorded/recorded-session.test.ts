import { createRandom } from '@cephwire/codec/testing'
import { crcSeal, encodeBanner, encodeMessageV2 } from '@cephwire/messenger/frames'
import { RecordedSession } from '@cephwire/messenger/recorded'
import { Tag } from '@cephwire/messenger'
import { expect } from 'chai'
import { encodeMessageV1 } from '../../src/v1/message.js'
import { concat } from '../support/bytes.js'
import { readTranscript, transcriptNames } from '../support/replay.js'
import type { Side } from '@cephwire/messenger/frames'
import type { RecordedEvent } from '@cephwire/messenger/recorded'

type Piece = readonly [from: Side, bytes: Uint8Array]

/** `client HELLO [36]`, `server MESSAGE [41, 3] seq 1`, `server unread 5+2: why`: recorded and missing bytes. */
function words(event: RecordedEvent): string {
  if (event.kind === 'secure') return `${event.from} secure`
  if (event.kind === 'unread') return `${event.from} unread ${event.bytes}+${event.missing}: ${event.why}`
  const { from, name, lengths, message, missing, damaged } = event
  return [
    `${from} ${name} [${lengths.join(', ')}]`,
    ...(message === undefined ? [] : [`seq ${message.seq}`]),
    ...(missing === 0 ? [] : [`missing ${missing}`]),
    ...(damaged === undefined ? [] : [`damaged ${damaged}`])
  ].join(' ')
}

function listen(pieces: readonly Piece[], fromStart = true): string[] {
  const session = new RecordedSession({ fromStart })
  return [...pieces.flatMap(([from, bytes]) => session.push(from, bytes)), ...session.end()].map(words)
}

const banner = encodeBanner({ supported: 1n, required: 0n })
const message = (seq: bigint, front: string): Uint8Array => {
  const segments = encodeMessageV2({ type: 2, front: new TextEncoder().encode(front) }, seq, 0n)
  return concat(...crcSeal(1).seal(Tag.Message, segments))
}

describe('RecordedSession', () => {
  for (const name of transcriptNames) {
    const { entries } = readTranscript(name)
    const pieces = entries.map(({ from, bytes }): Piece => [from, bytes])

    it(`hears what was said in ${name}`, () => {
      const heard = listen(pieces)
      if (name.includes('secure')) {
        expect(heard.filter(line => !/encrypted/.test(line)).at(-1)).to.equal('server secure')
        const sealed = entries.slice(heard.indexOf('server secure'))
        for (const side of ['client', 'server'] as const) {
          const bytes = sealed.reduce((sum, { from, bytes }) => sum + (from === side ? bytes.length : 0), 0)
          expect(heard).to.include(`${side} unread ${bytes}+0: encrypted`)
        }
        return
      }
      // On msgr1 a banner and the addresses behind it are one.
      expect(heard).to.have.lengthOf(entries.length - (name.includes('v1') ? 3 : 0))
      const labels = entries.map(({ from, label }) => `${from} ${label.replace(/ type \d+$/, '')}`)
      const labelled = labels.filter(label => label.includes(' ['))
      expect(labelled).to.have.length.greaterThan(6)
      const titles = heard.map(line => line.replace(/ seq \d+$/, ''))
      expect(titles.filter(title => labelled.includes(title))).to.deep.equal(labelled)
    })

    it(`hears the same byte by byte in ${name}`, () => {
      const bytes = pieces.flatMap(([from, bytes]) => Array.from(bytes, byte => [from, Uint8Array.of(byte)] as const))
      expect(listen(bytes)).to.deep.equal(listen(pieces))
    })
  }

  it('finds the next frame when the recording begins in the middle', () => {
    const cut = concat(message(7n, 'seven'), message(8n, 'eight')).subarray(10)
    expect(listen([['server', cut]], false)).to.deep.equal([
      `server unread ${message(7n, 'seven').length - 10}+0: the recording begins later`,
      'server MESSAGE [41, 5] seq 8'
    ])
  })

  it('finds the next message of msgr1, too', () => {
    const { entries } = readTranscript('Client-v1-cephx')
    const server = entries.filter(({ from }) => from === 'server')
    const handshake = server.slice(
      0,
      server.findIndex(({ label }) => label.startsWith('MSG'))
    )
    const before = concat(...handshake.map(({ bytes }) => bytes)).length
    const heard = listen([['server', concat(...server.map(({ bytes }) => bytes)).subarray(50)]], false)
    expect(heard.slice(0, 2)).to.deep.equal([
      `server unread ${before - 50}+0: the recording begins later`,
      'server MSG [33, 0, 0] seq 1'
    ])
    expect(heard.at(-1)).to.equal('server MSG [71, 0, 148] seq 5')
  })

  it('says how much of a message was not recorded, and goes on behind it', () => {
    const session = new RecordedSession({ fromStart: true })
    const first = message(1n, 'a'.repeat(100))
    const heard = [
      ...session.push('client', concat(banner, first.subarray(0, 90))),
      ...session.lose('client', 30),
      ...session.push('client', concat(first.subarray(120), message(2n, 'b')))
    ]
    expect(heard.map(words)).to.deep.equal([
      'client BANNER [26]',
      'client MESSAGE [41, 100] seq 1 missing 30',
      'client MESSAGE [41, 1] seq 2'
    ])
  })

  it('finds the next frame behind a gap of whole frames, however large it is', () => {
    const session = new RecordedSession({ fromStart: true })
    const heard = [
      ...session.push('client', banner),
      ...session.lose('client', 2 ** 32),
      ...session.push('client', concat(message(5n, 'x').subarray(20), message(6n, 'y')))
    ]
    expect(heard.map(words)).to.deep.equal([
      'client BANNER [26]',
      `client unread ${message(5n, 'x').length - 20}+${2 ** 32}: a gap in the recording`,
      'client MESSAGE [41, 1] seq 6'
    ])
  })

  it('reads a message whose sum is wrong, and says so', () => {
    const wrong = message(1n, 'abc')
    wrong[32 + 41 + 4]! ^= 1
    expect(listen([['client', concat(banner, wrong, message(2n, 'd'))]])).to.deep.equal([
      'client BANNER [26]',
      'client MESSAGE [41, 3] seq 1 damaged segment 1',
      'client MESSAGE [41, 1] seq 2'
    ])
  })

  it('says on msgr1 who talks to whom, by the connection and by messages', () => {
    const peersOf = (event: RecordedEvent): unknown => (event.kind === 'frame' ? event.peers : undefined)
    const { entries } = readTranscript(transcriptNames.find(name => name.includes('v1'))!)
    const whole = new RecordedSession({ fromStart: true })
    const heard = entries.flatMap(({ from, bytes }) => whole.push(from, bytes)).filter(({ kind }) => kind === 'frame')
    // A client and a monitor.
    const known = heard.flatMap(event =>
      peersOf(event) === undefined ? [] : [`${event.from} ${String(peersOf(event))}`]
    )
    expect(new Set(known)).to.deep.equal(new Set(['client 8,1', 'server 1,8']))

    const late = new RecordedSession({ fromStart: false })
    const from = (type: number): Uint8Array =>
      concat(...encodeMessageV1({ type: 76, front: new Uint8Array(40) }, 1n, { src: { type, num: 3n }, msgAuth: true }))
    const others = [...late.push('client', from(4)), ...late.push('server', from(4)), ...late.push('client', from(4))]
    expect(others.map(peersOf)).to.deep.equal([
      [4, undefined],
      [4, 4],
      [4, 4]
    ])
  })

  it('leaves other protocols alone', () => {
    const session = new RecordedSession({ fromStart: true })
    expect(session.push('client', new TextEncoder().encode('GET / HTTP/1.1\r\n\r\n'))).to.deep.equal([])
    expect(session).to.include({ foreign: true, heldBytes: 0 })
  })

  it('survives any bytes, gaps included (seeded)', () => {
    const random = createRandom(20261217)
    const entries = transcriptNames.flatMap(name => readTranscript(name).entries)
    for (let run = 0; run < 300; run++) {
      const session = new RecordedSession({ fromStart: random.below(2) === 0 })
      const first = random.below(entries.length)
      let pushed = 0
      let told = 0
      const count = (events: readonly RecordedEvent[]): void => {
        for (const event of events) if (event.kind === 'unread') told += event.bytes
      }
      for (const { from, bytes } of entries.slice(first, first + 12)) {
        const mutated = Uint8Array.from(bytes)
        if (random.below(3) === 0) mutated[random.below(mutated.length)] = random.below(256)
        if (random.below(6) === 0) count(session.lose(from, 1 + random.below(200)))
        count(session.push(from, mutated))
        pushed += mutated.length
      }
      count(session.end())
      expect(told).to.be.at.most(pushed)
      expect(session.heldBytes).to.equal(0)
    }
  })
})
