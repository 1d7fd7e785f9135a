import { createRandom } from '@cephwire/testing/random'
import { expect } from 'chai'
import { CodecError, fromHex, Reader, toHex, Writer } from '@cephwire/codec'
import { compareUtf8 } from '@cephwire/codec/internal'

const withLength = (bytes: Uint8Array): Uint8Array => new Writer().blob(bytes).finish()
const string = (bytes: Uint8Array): string => new Reader(withLength(bytes)).string()
const text = (bytes: Uint8Array): string => new Reader(withLength(bytes)).text()

describe('strings', () => {
  it('the ASCII fast path for strings matches TextDecoder at every length up to 200', () => {
    const reference = new TextDecoder()
    for (let length = 0; length <= 200; length++) {
      const bytes = Uint8Array.from({ length }, (_, i) => (i * 37) % 128)
      expect(string(bytes), `${length}`).to.equal(reference.decode(bytes))
      expect(text(bytes), `${length}`).to.equal(reference.decode(bytes))
      expect(new Writer().string(string(bytes)).finish()).to.deep.equal(withLength(bytes))
    }
  })

  it('strings round-trip with UTF-8 characters of one to four bytes at various positions', () => {
    for (const character of ['ä', '→', '😀', '\u0000']) {
      for (const pad of [0, 1, 9, 30, 45, 46, 47, 48, 300]) {
        const value = 'x'.repeat(pad) + character + 'y'
        const bytes = new Writer().string(value).finish()
        expect(toHex(bytes.subarray(4))).to.equal(Buffer.from(value).toString('hex'))
        expect(new Reader(bytes).string()).to.equal(value)
      }
    }
  })

  it('Writer#string() encodes the characters at each bound of UTF-8, whatever capacity is left', () => {
    for (const repeats of [1, 10]) {
      const value = '\x7f\x80\u07ff\u0800\ud7ff\ue000\uffff'.repeat(repeats)
      const expected = Buffer.from(value)
      for (let capacity = 0; capacity < expected.length + 8; capacity++) {
        expect(new Writer(capacity).string(value).finish(), `${capacity}`).to.deep.equal(withLength(expected))
      }
    }
  })

  it('Writer#string() rejects a lone surrogate in a long string', () => {
    expect(() => new Writer().string(`${'x'.repeat(100)}\ud800`)).to.throw(CodecError, 'lone surrogate')
  })

  it('decoding a string preserves a byte order mark', () => {
    expect(string(fromHex('ef bb bf 61'))).to.equal('\ufeffa')
    expect(text(fromHex('ef bb bf 61'))).to.equal('\ufeffa')
  })

  it('Reader#string() rejects invalid UTF-8, and reports the offset of the string', () => {
    for (const hex of ['ff', 'c3', 'c0 80', 'ed a0 80', 'f4 90 80 80', '61 80']) {
      expect(() => string(fromHex(hex)), hex)
        .to.throw(CodecError, 'String is not UTF-8')
        .that.includes({ offset: 4 })
    }
    expect(() => string(new Uint8Array(500).fill(0xff))).to.throw(CodecError)
  })

  it('Reader#text() replaces invalid UTF-8 with U+FFFD', () => {
    expect(text(fromHex('61 ff 62'))).to.equal('a\ufffdb')
  })

  it('Writer#string() rejects a lone surrogate instead of replacing it', () => {
    for (const value of ['\ud800', 'a\udc00b', `${'x'.repeat(300)}\ud83d`]) {
      expect(() => new Writer().string(value)).to.throw(CodecError, 'surrogate')
    }
  })

  it('byteString() round-trips arbitrary bytes, mapping invalid UTF-8 to U+DC80 to U+DCFF', () => {
    const bytesOf = (value: string): string => toHex(new Writer().byteString(value).finish().subarray(4))
    const [plain, latin, mixed] = ['61 62', '63 61 66 e9', '80 61 c3 a4 c3 ed a0 80 f0 9f 98 80 f0 9f ff']
    const expected = ['ab', 'caf\udce9', '\udc80aä\udcc3\udced\udca0\udc80😀\udcf0\udc9f\udcff']
    for (const [i, hex] of [plain, latin, mixed].entries()) {
      const value = new Reader(withLength(fromHex(hex))).byteString()
      expect(value).to.equal(expected[i])
      expect(bytesOf(value)).to.equal(hex.replaceAll(' ', ''))
    }
    expect(() => new Writer().byteString('a\ud800')).to.throw(CodecError, 'surrogate')
    const random = createRandom(21)
    for (let i = 0; i < 2000; i++) {
      const bytes = random.bytes(random.below(12))
      const value = new Reader(withLength(bytes)).byteString()
      expect(bytesOf(value)).to.equal(toHex(bytes))
      const others = random.bytes(random.below(12))
      const order = compareUtf8(value, new Reader(withLength(others)).byteString())
      expect(Math.sign(order), `${toHex(bytes)} and ${toHex(others)}`).to.equal(Buffer.compare(bytes, others))
    }
  })

  it('random Unicode strings round-trip through Writer and Reader', () => {
    const random = createRandom(20)
    for (let i = 0; i < 500; i++) {
      const points = Array.from({ length: random.below(40) }, () => {
        const point = random.below(random.below(4) === 0 ? 0x110000 : 0x80)
        return point >= 0xd800 && point < 0xe000 ? 0x20 : point
      })
      const value = String.fromCodePoint(...points)
      expect(new Reader(new Writer().string(value).finish()).string(), `seed ${random.seed}`).to.equal(value)
    }
  })
})
