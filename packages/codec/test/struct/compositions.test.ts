import { CodecError, decode, encode, explain, fromHex, toHex } from '@cephwire/codec'
import * as t from '@cephwire/codec/struct'
import { thrown } from '@cephwire/testing/async'
import { createRandom } from '@cephwire/testing/random'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import type { Random } from '@cephwire/testing/random'

const VERSIONS = [1, 2, 3]

/** A value and, in hex, the bytes that Ceph's rules give it. */
type Sample = readonly [value: unknown, hex: string]

/** A wire type, with a model that is independent of its encoder. */
interface Model {
  readonly text: string
  /** The type is erased to one that every combinator accepts. */
  readonly type: t.WireType<number>
  /** Returns the lower (0) or the higher (1) of two values, for a version of the enclosing struct. */
  readonly sample: (which: 0 | 1, version: number) => Sample
}

const model = (text: string, type: t.SomeWireType, sample: Model['sample']): Model => ({
  text,
  type: type as t.WireType<number>,
  sample
})
const leaf = (text: string, type: t.SomeWireType, ...samples: [Sample, Sample]): Model =>
  model(text, type, i => samples[i])
const hex32 = (value: number): string => toHex(encode(t.u32, value))
const withLength = (hex: string): string => hex32(hex.length / 2) + hex
const json = t.convert(t.string, (text): unknown => JSON.parse(text), JSON.stringify)
const tag = t.openEnumeration(t.u8, { user: 0, group: 1 })

const leaves = [
  leaf('u8', t.u8, [9, '09'], [10, '0a']),
  leaf('u16', t.u16, [2, '0200'], [256, '0001']),
  leaf('u32', t.u32, [9, '09000000'], [10, '0a000000']),
  leaf('u64', t.u64, [9n, '0900000000000000'], [2n ** 64n - 1n, 'ffffffffffffffff']),
  leaf('s8', t.s8, [-2, 'fe'], [-1, 'ff']),
  leaf('s16', t.s16, [-1, 'ffff'], [1, '0100']),
  leaf('s32', t.s32, [-1, 'ffffffff'], [1, '01000000']),
  leaf('s64', t.s64, [-(2n ** 63n), '0000000000000080'], [1n, '0100000000000000']),
  leaf('varint', t.varint, [9n, '09'], [300n, 'ac02']),
  leaf('signedVarint', t.signedVarint, [-64n, '8101'], [1n, '02']),
  leaf('varintLowz', t.varintLowz, [1n, '04'], [0x1000n, '07']),
  leaf('signedVarintLowz', t.signedVarintLowz, [-0x20n, '13'], [0x1000n, '0e']),
  leaf('lba', t.lba, [0x1000n, '02000000'], [2n ** 64n - 1n, 'ffffffffffffffffff01']),
  leaf('fixedBytes', t.fixedBytes(2), [fromHex('0001'), '0001'], [fromHex('ff00'), 'ff00']),
  leaf('f32', t.f32, [0.5, '0000003f'], [2, '00000040']),
  leaf('f64', t.f64, [0.5, '000000000000e03f'], [2, '0000000000000040']),
  leaf('bool', t.bool, [false, '00'], [true, '01']),
  leaf('string', t.string, ['', '00000000'], ['é', '02000000c3a9']),
  leaf('text', t.text, ['A', '0100000041'], ['a', '0100000061']),
  leaf('byteString', t.byteString, ['\udc80', '0100000080'], ['é', '02000000c3a9']),
  leaf('blob', t.blob, [fromHex(''), '00000000'], [fromHex('ff'), '01000000ff']),
  leaf('rest', t.rest, [fromHex('01'), '01'], [fromHex('0203'), '0203']),
  leaf('enum', tag, ['user', '00'], ['group', '01']),
  leaf('json', json, [1, '0100000031'], [null, '040000006e756c6c'])
]

/** Returns the sample of a struct with the one field `x`, which is left out if it is undefined. */
const fieldOf = (value: unknown): object => (value === undefined ? {} : { x: value })

/** Declares a combinator whose sample follows from one sample of the inner type. */
const wrapper =
  (declare: (type: Model['type']) => t.SomeWireType, wrap = (sample: Sample): Sample => sample) =>
  (inner: Model): [t.SomeWireType, Model['sample']] => [declare(inner.type), (i, v) => wrap(inner.sample(i, v))]

/** Declares a container that is given the higher of two elements first. */
const container =
  (
    declare: (type: Model['type']) => t.SomeWireType,
    build: (items: unknown[]) => unknown,
    { sorts = false, value = '' }
  ) =>
  (inner: Model): [t.SomeWireType, Model['sample']] => [
    declare(inner.type),
    (i, v) => {
      const items = i === 0 ? [] : [inner.sample(1, v), inner.sample(0, v)]
      const onWire = (sorts ? items.toReversed() : items).map(([, hex]) => hex + value)
      return [build(items.map(([item]) => item)), hex32(items.length) + onWire.join('')]
    }
  ]

const asSet = (items: unknown[]): unknown => new Set(items)
const asKeys = (items: unknown[]): unknown => new Map(items.map(item => [item, 7]))

const combinators: Record<string, (inner: Model) => [t.SomeWireType, Model['sample']]> = {
  list: container(t.list, items => items, {}),
  set: container(t.set, asSet, { sorts: true }),
  hashSet: container(t.hashSet, asSet, {}),
  mapFrom: container(key => t.map(key, t.u8), asKeys, { sorts: true, value: '07' }),
  hashMapFrom: container(key => t.hashMap(key, t.u8), asKeys, { value: '07' }),
  mapTo: wrapper(
    type => t.map(t.u8, type),
    ([value, hex]) => [new Map([[7, value]]), `0100000007${hex}`]
  ),
  array: wrapper(
    type => t.array(type, 2),
    ([value, hex]) => [[value, value], hex + hex]
  ),
  selected: ({ type, sample }) => [
    t.record({ has: t.bool, x: type }, { irregular: () => ({ x: ({ has }) => has }) }),
    (i, v) =>
      i === 0 ? [{ has: false, x: type.zero }, '00'] : [{ has: true, x: sample(1, v)[0] }, `01${sample(1, v)[1]}`]
  ],
  wide32: ({ type, sample }) => [
    t.struct({ v: 3, compat: 1, compatV: 2, lenV: 1, wide: 32 }, { x: type }),
    (i, v) => [
      { ...fieldOf(sample(i, v)[0]), encoding: { structV: v, tail: fromHex('') } },
      (v < 2 ? hex32(v) : `0${v}01`) + withLength(sample(i, v)[1])
    ]
  ],
  nested: wrapper(t.nested, ([value, hex]) => [value, withLength(hex)]),
  trailing: wrapper(t.trailing),
  padded: wrapper(
    type => t.padded([1], type, [2]),
    ([value, hex]) => [value, `01${hex}02`]
  ),
  like: inner => [t.like(inner.type, { zero: inner.sample(1, 3)[0] as number, check: () => undefined }), inner.sample],
  convert: wrapper(
    type =>
      t.convert(
        type,
        value => [value],
        ([value]) => value!
      ),
    ([value, hex]) => [[value], hex]
  ),
  record: wrapper(
    x => t.record({ x }),
    ([value, hex]) => [fieldOf(value), hex]
  ),
  union: wrapper(
    user => t.union(tag, { user, group: t.u8 }),
    ([value, hex]) => [{ type: 'user', value }, `00${hex}`]
  ),
  named: wrapper(type => t.named('other', type)),
  optional: ({ type, sample }) => [
    t.optional(type),
    (i, v) => (i === 0 ? [undefined, '00'] : [sample(0, v)[0], `01${sample(0, v)[1]}`])
  ],
  versioned: ({ type, sample }) => [
    t.versioned({ v: 3, compat: 1 }, { x: type }),
    i => [fieldOf(sample(i, 3)[0]), `0301${withLength(sample(i, 3)[1])}`]
  ],
  struct: ({ type, sample }) => [
    t.struct({ v: 3, compat: 1 }, { x: type }),
    (i, v) => [
      { ...fieldOf(sample(i, v)[0]), encoding: { structV: v, tail: fromHex('') } },
      `0${v}01${withLength(sample(i, v)[1])}`
    ]
  ],
  since: ({ type, sample }) => [t.since(2, type), (i, v) => (v < 2 ? [type.zero, ''] : sample(i, v))],
  onlySince: ({ type, sample }) => [t.onlySince(2, type), (i, v) => (v < 2 ? [undefined, ''] : sample(i, v))],
  before: ({ type, sample }) => [
    t.before(3, t.padded([5], type), type),
    (i, v) => [sample(i, v)[0], (v < 3 ? '05' : '') + sample(i, v)[1]]
  ],
  unused: ({ type }) => [t.unused(type), () => [undefined, toHex(encode(type, type.zero))]]
}

/** Composes a random wire type. Throws the TypeError of a combinator that refuses its argument. */
function compose(random: Random, depth: number): Model {
  if (depth === 0) return leaves[random.below(leaves.length)]!
  const all = Object.entries(combinators)
  const [name, combine] = all[random.below(all.length)]!
  const inner = compose(random, depth - 1)
  return model(`${name}(${inner.text})`, ...combine(inner))
}

/** Returns a form of a value in which neither the order of a Map or a Set nor an undefined field matters. */
function canonical(value: unknown): string {
  if (typeof value !== 'object' || value === null) return `${typeof value} ${String(value)}`
  if (value instanceof Map || value instanceof Set) return `<${[...value].map(canonical).sort().join()}>`
  const fields = Object.entries(value).filter(([, field]) => Array.isArray(value) || field !== undefined)
  return `{${fields.map(([name, field]) => `${name}: ${canonical(field)}`).join()}}`
}

describe('compositions of wire types', () => {
  it('a random composition of up to three levels is refused when declared, or keeps its values and bytes in each version', function () {
    this.timeout(sized(180_000, 3_600_000))
    const random = createRandom(SEED)
    const rounds = sized(1000, 200_000)
    let accepted = 0
    for (let round = 0; round < rounds; round++) {
      let field, outer
      try {
        field = compose(random, Math.min(3, 1 + random.below(6)))
        outer = t.struct({ v: 3, compat: 2 }, { x: field.type, last: t.u8 })
      } catch (error) {
        expect(String(error)).to.match(/^TypeError: .*\. (Put|Write|Give|Apply|Declare|It must come last)/)
        continue
      }
      // unused() encodes a struct without its onlySince() field. The next test has the error for a field without a default.
      if (/^unused\(\w+\(onlySince\(json/.test(field.text)) continue
      accepted++
      for (const version of VERSIONS) {
        for (const which of [0, 1] as const) {
          const context = `${field.text} in version ${version}, seed ${SEED}`
          const [x, hex] = field.sample(which, version)
          const bytes = `0${version}01${withLength(`${hex}07`)}`
          const decoded = decode(outer, fromHex(bytes), { strict: true })
          expect(canonical([decoded.x, decoded.last]), context).to.equal(canonical([x, 7]))
          expect(toHex(encode(outer, decoded)), context).to.equal(bytes)
          expect(toHex(encode(outer, { ...decoded, x: x as number })), context).to.equal(bytes)
          expect(JSON.stringify(outer.json(decoded)), context).to.include('"last":7')
          const own = field.type.json(decoded.x)
          if (typeof own === 'object') expect(JSON.stringify(own), context).to.be.a('string')
        }
      }
    }
    expect(accepted).to.be.above(rounds / 3)
  })

  it('an onlySince() field whose convert() has no default can be encoded only with a value', () => {
    const type = t.versioned({ v: 2, compat: 1 }, { x: t.onlySince(2, json) })
    expect(toHex(encode(type, { x: 1 }))).to.equal('0201050000000100000031')
    expect(() => encode(type, type.zero)).to.throw(CodecError, 'like(convert(…), { zero })')
  })

  it('a field whose type changed twice decodes in each version', () => {
    const type = t.list(t.versioned({ v: 3, compat: 1 }, { x: t.before(3, t.before(2, t.u8, t.u16), t.u32) }))
    for (const hex of ['0101 01000000 07', '0201 02000000 0700', '0301 04000000 07000000']) {
      expect(decode(type, fromHex(`01000000 ${hex}`), { strict: true })).to.deep.equal([{ x: 7 }])
    }
    expect(() => t.before(2, t.u8, t.before(3, t.u16, t.u32))).to.throw(TypeError, 'before(3, before(2')
  })

  it('input that the reader of convert() refuses is a CodecError that names the field', () => {
    expect(() => decode(t.record({ settings: json }), fromHex('01000000 7b'))).to.throw(CodecError, '(settings)')
  })

  it('the writer of convert() may throw a CodecError, and any other error becomes the cause of a CodecError', () => {
    const encodingError = (error: Error): CodecError => {
      const type = t.convert(t.u8, Number, () => {
        throw error
      })
      return thrown(() => encode(type, 1), CodecError)
    }
    expect(encodingError(new CodecError('The value is odd')).message).to.include('The value is odd')
    const cause = new RangeError('The value is odd')
    expect(encodingError(cause)).to.include({ cause })
  })

  it('a convert() without a default is accepted by since() if a default is given', () => {
    expect(() => t.since(2, json)).to.throw(TypeError, 'like(convert(…), { zero })')
    const type = t.versioned(
      { v: 2, compat: 1 },
      { a: t.since(2, json, 1), b: t.since(2, t.like(json, { zero: null })) }
    )
    expect(decode(type, fromHex('0101 00000000'))).to.deep.equal({ a: 1, b: null })
  })

  it('struct() refuses a field named encoding', () => {
    expect(() => t.struct({ v: 1, compat: 1 }, { encoding: t.u8 })).to.throw(TypeError, "named('encoding'")
  })

  it('explain() lists an unused field without a value', () => {
    const { fields } = explain(t.record({ old: t.unused(t.u8) }), fromHex('07'))
    expect(fields).to.deep.equal([{ path: ['old'], offset: 0, length: 1, value: undefined }])
  })
})
