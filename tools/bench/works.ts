import type { ClusterInit } from '../ceph/index.js'
import type { Figure } from './report.js'

/** What ours and another program do in turn, and the rows of the table that it gives. */
export interface Work {
  /** Names of the rows, each with what it shows. */
  readonly rows: Readonly<Record<string, Figure>>
  /** Command lines, in the directory that makeDirectory() makes. CEPH_CONF names the cluster. */
  readonly ours: string
  readonly other: string
  /** Whether `other` is a variant of our program, which stays the baseline when two checkouts are compared. */
  readonly isOwnBaseline?: true
}

/** Works that need the same kind of cluster. */
export interface Group {
  readonly init: ClusterInit
  /** What `ceph` does first. */
  readonly prepare?: string
  readonly works: readonly Work[]
}

/** Both take the same options. */
const client = (options: string, rows: Work['rows']): Work => ({
  rows,
  ours: `node client.mjs ${options}`,
  other: `./librados ${options}`
})

const objects = (options: string, name: string): Work =>
  client(options, { [name]: 'rate', [`${name}, processor time of each`]: 'cpu' })

/** The cost of tracing: the same program with and without a subscriber that does nothing. */
const traced = (options: string, name: string): Work => ({
  rows: { [`${name}, traced`]: 'rate', [`${name}, traced, CPU time of each`]: 'cpu' },
  ours: `node client.mjs ${options} --traced`,
  other: `node client.mjs ${options}`,
  isOwnBaseline: true
})

export const groups: readonly Group[] = [
  {
    init: { monitors: 1 },
    works: [
      client('-w connect', { 'connect and ask, 1 monitor': 'time' }),
      client('-w connect -m secure', { 'connect and ask, 1 monitor, encrypted': 'time' }),
      client('-t 1', { '1 command at a time': 'time', '1 command at a time, processor time of each': 'cpu' }),
      client('-t 1 -m secure', { '1 command at a time, encrypted': 'time' }),
      client('-t 16', { '16 commands at a time': 'rate', '16 commands at a time, processor time of each': 'cpu' }),
      client('-t 16 -m secure', { '16 commands at a time, encrypted': 'rate' }),
      traced('-t 16', '16 commands at a time'),
      client('-t 64', {
        '64 commands at a time': 'rate',
        '64 commands at a time, processor time of each': 'cpu',
        '64 commands at a time, memory': 'memory'
      }),
      client('-t 64 -m secure', { '64 commands at a time, encrypted': 'rate' }),
      {
        rows: { 'the program `cephwire fsid`': 'wall' },
        ours: 'node node_modules/cephwire/bin/cephwire.cjs fsid',
        other: 'ceph fsid'
      },
      { rows: { 'a program that only imports the client': 'wall' }, ours: 'node import.mjs', other: 'node -e 0' }
    ]
  },
  {
    init: { monitors: 3 },
    works: [client('-w connect', { 'connect and ask, 3 monitors': 'time' })]
  },
  {
    init: { monitors: 1, msgr2: false },
    works: [
      client('-w connect -m legacy', { 'connect and ask, 1 monitor with msgr1': 'time' }),
      client('-t 1 -m legacy', { '1 command at a time, msgr1': 'time' })
    ]
  },
  {
    init: { monitors: 1 },
    prepare: 'osd setmaxosd 10000',
    works: [client('-w osdmap', { 'connect and get the osdmap of 10,000 OSDs': 'time' })]
  },
  {
    init: { monitors: 1, mgr: true, osds: 1, settings: { memstore_device_bytes: '8589934592' } },
    prepare: 'osd pool create bench 16',
    works: [
      objects('-w write', 'write 4 KiB, 1 object at a time'),
      objects('-w write -t 16', 'write 4 KiB, 16 objects at a time'),
      objects('-w read', 'read 4 KiB, 1 object at a time'),
      objects('-w read -t 16', 'read 4 KiB, 16 objects at a time'),
      traced('-w read -t 16', 'read 4 KiB, 16 objects at a time'),
      objects('-w write -t 4 -b 4194304', 'write 4 MiB, 4 objects at a time'),
      objects('-w read -t 4 -b 4194304', 'read 4 MiB, 4 objects at a time'),
      {
        rows: { 'the program `cephwire rados lspools`': 'wall' },
        ours: 'node node_modules/cephwire/bin/cephwire.cjs rados lspools',
        other: 'rados lspools'
      }
    ]
  }
]
