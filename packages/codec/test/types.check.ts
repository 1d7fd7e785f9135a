/* Compile-time tests of the public types. This file is never executed. */
import { CodecError, EntityType, Reader, Writer, decode, encode, entityAddrvecCodec } from '@cephwire/codec'
import { packed } from '@cephwire/codec/packed'
import { before, named, onlySince, since, u16, u8, versioned } from '@cephwire/codec/struct'
import { createRandom } from '@cephwire/testing/random'
import type {
  CephError,
  Codec,
  Decode,
  EntityAddr,
  EntityAddrvec,
  EntityAddrType,
  Features,
  ReaderLimits,
  Utime
} from '@cephwire/codec'
import type { Packed } from '@cephwire/codec/packed'

// The wire type determines the JavaScript type.
const header = packed({ tid: 'u64', delta: 's64', type: 'u16', tag: 'bytes:4' })
header.decodeAt(new Uint8Array(22)) satisfies { tid: bigint; delta: bigint; type: number; tag: Uint8Array }
header.offsetOf('tid') satisfies number
// @ts-expect-error there is no such field
header.offsetOf('seq')
// @ts-expect-error a u64 is a bigint
header.toBytes({ tid: 1, delta: 0n, type: 1, tag: new Uint8Array(4) })
// @ts-expect-error every field is required
header.toBytes({ tid: 1n })
// @ts-expect-error there is no such wire type
packed({ tid: 'u48' })
export type Header = Packed<{ tid: 'u64' }>

const r = new Reader(new Uint8Array())
r.u64() satisfies bigint
r.u32() satisfies number
r.list(r => r.string()) satisfies string[]
r.map(
  r => r.u32(),
  r => r.blob()
) satisfies Map<number, Uint8Array>
r.versioned(2, (r, structV) => (structV > 1 ? r.u8() : undefined)) satisfies number | undefined
// @ts-expect-error a Set cannot detect duplicate objects
r.set(r => ({ pool: r.u8() }))
// @ts-expect-error the offset is read-only
r.offset = 3

const w = new Writer()
w.u8(1).string('x').finish() satisfies Uint8Array
// @ts-expect-error a u64 is a bigint
w.u64(1)

encode(entityAddrvecCodec, []) satisfies Uint8Array
decode(entityAddrvecCodec, new Uint8Array(), { maxCount: 3 }) satisfies EntityAddrvec
// @ts-expect-error there is no such limit
decode(entityAddrvecCodec, new Uint8Array(), { maxCounts: 3 } satisfies Partial<ReaderLimits>)
// @ts-expect-error features are a u64
encode(entityAddrvecCodec, [], 3)

// decode() needs only the decoder half of a codec.
decode({ decode: r => r.u8() }, new Uint8Array(1)) satisfies number
export const utime: Decode<Utime> = r => ({ sec: r.u32(), nsec: r.u32() })
export const codec: Codec<bigint> = { encode: (w, value) => void w.u64(value), decode: r => r.u64() }
export const features: Features = 1n

'msgr2' satisfies EntityAddrType
// @ts-expect-error address types use Ceph's names
'v2' satisfies EntityAddrType
const addr: EntityAddr = { type: 'any', nonce: 0, host: '', port: 0 }
// @ts-expect-error values are read-only
addr.port = 1

EntityType.Mon satisfies 1
EntityType.Osd satisfies EntityType
new CodecError('x') satisfies CephError
new CodecError('x').code satisfies `ERR_CEPH_${string}`
createRandom(1).bytes(2) satisfies Uint8Array

// The JSON of a named() field has the given name, also inside since(), onlySince() and before().
const renamed = versioned(
  { v: 2, compat: 1 },
  {
    format: named('encoding', u8),
    a: named('one', since(2, u8)),
    b: since(2, named('two', u8)),
    c: onlySince(2, named('three', u8)),
    d: before(2, u8, named('four', u16))
  }
)
const renamedJson = renamed.json(renamed.zero)
renamedJson satisfies { encoding: number; one: number; two: number; three?: number | undefined; four: number }
renamedJson.three satisfies number | undefined
// @ts-expect-error the JSON does not have the key of the field
renamedJson.format satisfies number
