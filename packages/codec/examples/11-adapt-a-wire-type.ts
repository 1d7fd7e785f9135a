import { decode, fromHex, toHex } from '@cephwire/codec'
import { convert, like, nested, record, rest, trailing, u16, u32, u8 } from '@cephwire/codec/struct'

const seconds = convert(
  u32,
  seconds => new Date(seconds * 1000),
  date => Math.floor(date.getTime() / 1000)
)
const mode = like(u16, {
  json: mode => mode.toString(8),
  check(mode, r) {
    if (mode > 0o7777) r.fail(`Invalid mode ${mode}`)
  }
})
const entry = record({
  mtime: seconds,
  mode,
  payload: nested(record({ format: u8, data: rest })),
  flags: trailing(u32)
})

const value = decode(entry, fromHex('80510100 a401 03000000 01 aabb'))
console.log(value.mtime.toISOString()) // 1970-01-02T00:00:00.000Z
console.log(entry.json(value).mode, toHex(value.payload.data), value.flags) // 644 aabb 0
