import { decode, encode, toHex } from '@cephwire/codec'
import { list, u8, versioned } from '@cephwire/codec/struct'
import type { WireType } from '@cephwire/codec/struct'

interface Tree {
  readonly id: number
  readonly children: readonly Tree[]
}

const subtree: WireType<Tree> = {
  decode: r => tree.decode(r),
  encode: (w, value, features) => tree.encode(w, value, features),
  json: value => tree.json(value),
  min: 11, // the header, the id and the count
  zero: { id: 0, children: [] }
}
const tree: WireType<Tree> = versioned({ v: 1, compat: 1 }, { id: u8, children: list(subtree) })

const bytes = encode(tree, { id: 1, children: [{ id: 2, children: [] }] })
console.log(toHex(bytes)) // 01011000000001010000000101050000000200000000
console.log(decode(tree, bytes).children) // [{ id: 2, children: [] }]
