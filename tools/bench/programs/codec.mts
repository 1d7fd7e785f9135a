/**
 * Prints the CPU time of one call of the codec, or of its counterpart in protobufjs or Node, as JSON. Usage:
 * `codec.mjs cephwire|other encode|decode DATA`. The protobuf messages have fixed-width fields, as Ceph's structs have.
 */
import { decode, encode, fromHex, stringifyJson, toHex } from '@cephwire/codec'
import { bool, list, map, string, struct, u32, u64 } from '@cephwire/codec/struct'
import protobuf from 'protobufjs'
import type { Codec } from '@cephwire/codec'

const WARM_UP_MS = 400
const MEASURED_MS = 400
const ITEMS = 10_000

const { root } = protobuf.parse(`syntax = "proto3";
  message Entry { string name = 1; fixed64 size = 2; fixed32 mode = 3; fixed32 uid = 4; bool dir = 5; string owner = 6; }
  message Entries { repeated Entry items = 1; }
  message Numbers { repeated fixed32 items = 1; }
  message Texts { map<string, string> items = 1; }`)
const entry = struct({ v: 1, compat: 1 }, { name: string, size: u64, mode: u32, uid: u32, dir: bool, owner: string })

/** The calls of each direction, by program. */
type Calls = Readonly<Record<string, { readonly cephwire: () => unknown; readonly other: () => unknown }>>

const many = <T,>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i))

function entryOf<T>(i: number, toSize: (size: number) => T) {
  return { name: `photos/img-${i}.jpg`, size: toSize(1000 * i + 1), mode: 420, uid: 1000, dir: true, owner: 'alice' }
}

function besideProtobuf<T>(codec: Codec<T>, value: T, typeName: string, message: object): Calls {
  const type = root.lookupType(typeName)
  const bytes = encode(codec, value)
  const messageBytes = type.encode(message).finish()
  return {
    encode: { cephwire: () => encode(codec, value), other: () => type.encode(message).finish() },
    decode: { cephwire: () => decode(codec, bytes), other: () => type.decode(messageBytes) }
  }
}

function strings(make: (i: number) => [string, string]): Calls {
  const pairs = many(ITEMS, make)
  return besideProtobuf(map(string, string), new Map(pairs), 'Texts', { items: Object.fromEntries(pairs) })
}

const inputs: Readonly<Record<string, () => Calls>> = {
  struct: () => besideProtobuf(entry, entryOf(1, BigInt), 'Entry', entryOf(1, Number)),
  structs() {
    const entries = many(ITEMS, i => entryOf(i, BigInt))
    return besideProtobuf(list(entry), entries, 'Entries', { items: many(ITEMS, i => entryOf(i, Number)) })
  },
  u32() {
    const items = many(10 * ITEMS, i => i)
    return besideProtobuf(list(u32), items, 'Numbers', { items })
  },
  ascii: () => strings(i => [`key-number-${i}`, `${'value '.repeat(25)}${i}`]),
  unicode: () => strings(i => [`schlüssel-${i}`, `文件${i}`]),
  hex() {
    const bytes = Buffer.alloc(2 ** 20, 0xa7)
    const hex = bytes.toString('hex')
    return {
      encode: { cephwire: () => toHex(bytes), other: () => bytes.toString('hex') },
      decode: { cephwire: () => fromHex(hex), other: () => Buffer.from(hex, 'hex') }
    }
  },
  json() {
    const rows = many(ITEMS, i => entryOf(i, Number))
    return { encode: { cephwire: () => stringifyJson(rows, 4), other: () => JSON.stringify(rows, null, 4) } }
  }
}

const [program, direction = '', input = ''] = process.argv.slice(2)
const call = inputs[input]!()[direction]![program === 'cephwire' ? 'cephwire' : 'other']

/** Repeats the call, and returns its mean CPU time in microseconds. */
function measure(millis: number): number {
  const start = process.cpuUsage()
  for (let batch = 1, calls = 1; ; batch *= 2, calls += batch) {
    // Using the result keeps V8 from dropping the call.
    for (let i = 0; i < batch; i++) if (call() === undefined) throw new Error(`${direction} has no result`)
    const { user, system } = process.cpuUsage(start)
    if (user + system >= 1000 * millis) return (user + system) / calls
  }
}

measure(WARM_UP_MS)
console.log(JSON.stringify({ cpu: measure(MEASURED_MS) }))
