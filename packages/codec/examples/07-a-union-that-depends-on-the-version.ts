import { decode, fromHex } from '@cephwire/codec'
import { before, openEnumeration, record, u32, u8, union, versioned } from '@cephwire/codec/struct'

// The variant `write` has flags since version 2 of the entry.
const eventIn = (structV: number) =>
  union(openEnumeration(u8, { write: 1, flush: 2 }), {
    write: record({ length: u32, flags: u8 }, { irregular: () => ({ flags: () => structV >= 2 }) }),
    flush: record({})
  })
const entry = versioned({ v: 2, compat: 1 }, { event: before(2, eventIn(1), eventIn(2)) })

console.log(decode(entry, fromHex('01 01 05000000 01 00020000')).event.value) // { length: 512, flags: 0 }
console.log(decode(entry, fromHex('02 01 06000000 01 00020000 04')).event.value) // { length: 512, flags: 4 }
