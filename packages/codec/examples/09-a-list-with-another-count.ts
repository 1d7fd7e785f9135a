import { decode, encode, fromHex, toHex } from '@cephwire/codec'
import { array, convert, list, record, u16, u8 } from '@cephwire/codec/struct'

const shards = convert(
  record({ count: u16, items: list(u8) }, { irregular: () => ({ items: ({ count }) => array(u8, count) }) }),
  ({ items }) => items,
  items => ({ count: items.length, items })
)

console.log(decode(shards, fromHex('0200 04 07'))) // [4, 7]
console.log(toHex(encode(shards, [4, 7, 9]))) // 0300040709
