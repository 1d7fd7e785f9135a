import { decode, encode, explain, pgIdCodec, uuidCodec } from '@cephwire/codec'
import { list, map, record, s32, since, string, u32, u64, versioned } from '@cephwire/codec/struct'
import type { Value } from '@cephwire/codec/struct'

const poolInfo = versioned(
  { v: 2, compat: 1 },
  {
    fsid: uuidCodec,
    name: string,
    pgBytes: since(2, map(u32, u64)),
    // A std::map with struct keys is encoded like a list of pairs. A Map would compare such keys by identity.
    pgTemp: since(2, list(record({ pg: pgIdCodec, osds: list(s32) })))
  }
)
type PoolInfo = Value<typeof poolInfo>

const info: PoolInfo = {
  fsid: '01234567-89ab-cdef-0123-456789abcdef',
  name: 'rbd',
  pgBytes: new Map([[7, 4096n]]),
  pgTemp: [{ pg: { pool: 1n, seed: 31 }, osds: [2, 0] }]
}
const bytes = encode(poolInfo, info)

console.log(decode(poolInfo, bytes).pgBytes.get(7))
console.log(JSON.stringify(poolInfo.json(info)))
for (const { path, offset, length } of explain(poolInfo, bytes).fields) console.log(path.join(' '), offset, length)
