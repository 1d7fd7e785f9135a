import { decode, encode, fromHex, toHex } from '@cephwire/codec'
import { array, list, record, s32, since, u32, u8, versioned } from '@cephwire/codec/struct'

/*
  DECODE_START(2, p);
  decode(op, p);
  decode(count, p);
  decode_nohead(count, shards, p);
  if (struct_v >= 2 && op == ERROR) decode(return_code, p);
  DECODE_FINISH(p);
*/
const ERROR = 10
const entry = versioned(
  {
    v: 2,
    compat: 1,
    irregular: () => ({
      shards: ({ count }) => array(u8, count),
      returnCode: ({ op }) => op === ERROR
    })
  },
  { op: u32, count: u8, shards: list(u8), returnCode: since(2, s32) }
)

const failed = decode(entry, fromHex('02 01 0b000000 0a000000 02 0407 feffffff'))
console.log(failed) // { op: 10, count: 2, shards: [4, 7], returnCode: -2 }
console.log(toHex(encode(entry, { ...failed, op: 1 }))) // 02010700000001000000020407

// A struct without a header takes the option last. Here a flag says whether a checksum follows.
const block = record({ flags: u8, crc: u32 }, { irregular: () => ({ crc: ({ flags }) => (flags & 1) !== 0 }) })
console.log(decode(list(block), fromHex('02000000 00 01 07000000'))) // [{ flags: 0, crc: 0 }, { flags: 1, crc: 7 }]
