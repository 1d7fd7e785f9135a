import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { Reader } from '@cephwire/codec'
import { withOwnJson } from '@cephwire/codec/internal'
import { struct, Table, u8 } from '@cephwire/codec/struct'
import { expect } from 'chai'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc') as () => void

describe('memory use of structs', () => {
  it('a decoded four-field struct uses less than 200 bytes of heap', () => {
    const codec = withOwnJson(struct({ v: 1, compat: 1 }, { a: u8, b: u8, c: u8, d: u8 }))
    const bytes = Uint8Array.from([1, 1, 4, 0, 0, 0, 1, 2, 3, 4])
    const values = Array.from({ length: 20_000 }, () => codec.zero)
    gc()
    const before = process.memoryUsage().heapUsed
    for (let i = 0; i < values.length; i++) values[i] = codec.decode(new Reader(bytes))
    gc()
    const each = (process.memoryUsage().heapUsed - before) / values.length
    expect(values.at(-1)).to.deep.include({ a: 1, d: 4 })
    expect(each).to.be.lessThan(200)
  })

  it('the per-version decoder cache of a struct stays at 256 entries or fewer when a peer sends many distinct version numbers', () => {
    const compiled: number[] = []
    const table = new Table({ a: u8 }, version => {
      compiled.push(version)
      return undefined
    })
    // The declaration has validated the keys of each version.
    compiled.length = 0
    for (let version = 0; version < 1000; version++) {
      expect(table.decode(new Reader(Uint8Array.of(7)), version)).to.deep.equal({ a: 7 })
    }
    expect(compiled).to.have.length(256)
  })
})
