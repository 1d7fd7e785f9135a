import { decode, fromHex } from '@cephwire/codec'
import { openEnumeration, record, s64, string, u32, union, versioned } from '@cephwire/codec/struct'

// cls::rbd::SnapshotNamespace, without its variant for mirroring
const namespaceType = openEnumeration(u32, { user: 0, group: 1, trash: 2 })
const snapshotNamespace = versioned(
  { v: 1, compat: 1 },
  {
    namespace: union(namespaceType, {
      user: record({}),
      group: record({ groupPool: s64, groupId: string, groupSnapshotId: string }),
      trash: record({ originalName: string, originalType: namespaceType })
    })
  }
)

const { namespace } = decode(snapshotNamespace, fromHex('01 01 0f000000 02000000 03000000 6d6f6e 00000000'))
if (namespace.type === 'trash') console.log(namespace.value) // { originalName: 'mon', originalType: 'user' }
