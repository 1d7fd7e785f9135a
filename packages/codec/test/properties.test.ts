import { createRandom } from '@cephwire/testing/random'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import * as fc from 'fast-check'
import {
  CodecError,
  Reader,
  decode,
  encode,
  entityAddrCodec,
  entityAddrvecCodec,
  entityNameCodec,
  utimeCodec,
  uuidCodec
} from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import type { Codec } from '@cephwire/codec'

/** Number of random inputs per decoder. */
const ROUNDS = sized(750, 10_000)

/** Erases a codec's value type, so that different codecs fit in one table. */
const erase = <T>(codec: Codec<T>): Codec<unknown> => codec as unknown as Codec<unknown>

const codecs: Readonly<Record<string, Codec<unknown>>> = {
  entityAddrCodec: erase(entityAddrCodec),
  entityAddrvecCodec: erase(entityAddrvecCodec),
  entityNameCodec: erase(entityNameCodec),
  utimeCodec: erase(utimeCodec),
  uuidCodec: erase(uuidCodec),
  packed: erase(packed({ a: 'u8', b: 'u64', c: 'bytes:3', d: 'u16be' }))
}

/** All Reader methods that trust a length or count from the input. */
const sizedReads: Readonly<Record<string, (r: Reader) => unknown>> = {
  string: r => r.string(),
  text: r => r.text(),
  blob: r => r.blob(),
  nested: r => r.nested(r => r.rest()),
  list: r => r.list(r => r.u8()),
  set: r => r.set(r => r.u64(), 8),
  map: r =>
    r.map(
      r => r.u32(),
      r => r.string(),
      8
    ),
  count: r => r.count(),
  versioned: r => {
    r.skip(2)
    return r.versioned(255, r => r.rest())
  }
}

/** Runs a decoder and returns its value or its CodecError. Rethrows any other error. */
function attempt<T>(act: () => T): T | CodecError {
  try {
    return act()
  } catch (error) {
    if (error instanceof CodecError) return error
    throw error
  }
}

describe('decoders', () => {
  for (const [name, codec] of Object.entries(codecs)) {
    it(`${name} throws only CodecError for random input (seed ${SEED})`, async () => {
      const property = fc.property(fc.uint8Array({ maxLength: 160 }), bytes => void attempt(() => decode(codec, bytes)))
      await fc.assert(property, { seed: SEED, numRuns: ROUNDS })
    })

    it(`${name} round-trips every value that it decodes from random input (seed ${SEED})`, () => {
      const random = createRandom(SEED)
      let accepted = 0
      for (let i = 0; i < ROUNDS; i++) {
        const bytes = plausible(random.bytes(180), i)
        const r = new Reader(bytes)
        const value = attempt(() => codec.decode(r))
        if (value instanceof CodecError) continue
        accepted++
        const again = encode(codec, value)
        expect(decode(codec, again), `run ${i}`).to.deep.equal(value)
        expect(encode(codec, decode(codec, again)), `run ${i}`).to.deep.equal(again)
      }
      expect(accepted).to.be.greaterThan(10)
    })
  }

  for (const [name, read] of Object.entries(sizedReads)) {
    it(`Reader#${name}() rejects a declared size of 0xffffffff without allocating`, () => {
      const bytes = new Uint8Array(20).fill(0xff)
      const before = process.memoryUsage().arrayBuffers
      const error = attempt(() => read(new Reader(bytes)))
      expect(error).to.be.instanceOf(CodecError)
      expect(process.memoryUsage().arrayBuffers - before).to.be.lessThan(1_000_000)
    })
  }
})

/** Overwrites the start of random bytes with a valid address or addrvec header, so that some inputs decode. */
function plausible(bytes: Uint8Array, i: number): Uint8Array {
  const addr = [1, 1, 1, 40, 0, 0, 0, i % 5, 0, 0, 0, bytes[11]!, 0, 0, 0, i % 2 === 0 ? 28 : 16, 0, 0, 0]
  const family = i % 2 === 0 ? 10 : 2
  if (i % 3 === 0) bytes.set([0, 0, 0, 0, 1, 2, 3, 4, 0, family])
  if (i % 3 === 1) bytes.set([...addr, family, 0])
  if (i % 3 === 2) bytes.set([2, 1, 0, 0, 0, ...addr, family, 0])
  return bytes
}
