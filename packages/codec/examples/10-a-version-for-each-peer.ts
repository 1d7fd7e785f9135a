import { CephFeature, decode, encode, fromHex, haveFeature, toHex } from '@cephwire/codec'
import { since, struct, u8 } from '@cephwire/codec/struct'

const info = struct(
  {
    v: 2,
    compat: 1,
    vFor: features => (haveFeature(features, CephFeature.SERVER_REEF) ? { structV: 2 } : { structV: 1, newest: 1 })
  },
  { size: u8, flags: since(2, u8) }
)

const value = decode(info, fromHex('02 01 02000000 03 04'))
console.log(toHex(encode(info, value, CephFeature.SERVER_REEF))) // 0201020000000304
console.log(toHex(encode(info, value, 0n))) // 01010100000003
