import { decode, explain, fromHex, toHex } from '@cephwire/codec'
import { string, u32, versioned } from '@cephwire/codec/struct'

// The mistake: Ceph encodes the size as a u64.
const snapshot = versioned({ v: 1, compat: 1 }, { name: string, size: u32 })
const bytes = fromHex('01 01 0f000000 03000000 6d6f6e 0000000001000000')
console.log(decode(snapshot, bytes).size)

const { fields, error, remaining } = explain(snapshot, bytes, { strict: true })
for (const { path, offset, value } of fields) console.log(offset, path.join('.'), value)
console.log(error?.message)
console.log(toHex(remaining))
