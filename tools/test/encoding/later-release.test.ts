import { decode, fromHex, Reader, toHex } from '@cephwire/codec'
import { list, nested, struct, u16, u8 } from '@cephwire/codec/struct'
import { laterRelease } from '@cephwire/testing/encoding'
import { expect } from 'chai'

const inner = struct({ v: 3, compat: 1 }, { a: u8 })
const outer = struct({ v: 1, compat: 1 }, { items: list(inner), boxed: nested(inner), b: u16 })

/** The bytes that laterRelease() appends to each struct, in hex. */
const APPENDED = 'feedfaceff'

describe('laterRelease()', () => {
  it('laterRelease() simulates a future encoding by incrementing each struct_v, appending bytes and updating the lengths', () => {
    const bytes = fromHex(`01 01 18000000  01000000 03 01 01000000 07  07000000 03 01 01000000 08  0900`)
    const later = laterRelease(Reader, bytes, bytes => decode(outer, bytes))
    const [item, boxed] = [`04 01 06000000 07 ${APPENDED}`, `04 01 06000000 08 ${APPENDED}`]
    expect(toHex(later)).to.equal(
      toHex(fromHex(`02 01 27000000  01000000 ${item}  0c000000 ${boxed}  0900 ${APPENDED}`))
    )
    expect(decode(outer, later)).to.have.nested.property('items[0].a', 7)
  })

  it('laterRelease() does not modify a struct whose struct_v is older than the newest supported version', () => {
    const bytes = fromHex('02 01 01000000 07')
    expect(toHex(laterRelease(Reader, bytes, bytes => decode(inner, bytes)))).to.equal(toHex(bytes))
  })
})
