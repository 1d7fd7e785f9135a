import { decode, fromHex } from '@cephwire/codec'
import { list, record } from '@cephwire/codec/struct'
import type { Codec } from '@cephwire/codec'

const portCodec: Codec<number> = {
  encode: (w, port) => void w.u8(port >> 8).u8(port & 0xff),
  decode: r => 256 * r.u8() + r.u8()
}
const listener = record({ ports: list({ ...portCodec, json: port => port, min: 2, zero: 0 }) })

console.log(decode(listener, fromHex('02000000 0ce4 1a85'))) // { ports: [3300, 6789] }
