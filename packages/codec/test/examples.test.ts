import { describeExamples } from '@cephwire/testing/examples'

describeExamples(
  import.meta.url,
  {
    '01-decode-an-addrvec.ts': ['v2:10.0.0.1:3300/0'],
    '03-a-codec-by-hand.ts': [
      { fsid: '01234567-89ab-cdef-0123-456789abcdef', name: 'rbd', bytes: new Map([[7, 4096n]]) }
    ],
    '04-a-codec-as-a-field.ts': [{ ports: [3300, 6789] }],
    '06-enums-and-unions.ts': [{ originalName: 'mon', originalType: 'user' }],
    '07-a-union-that-depends-on-the-version.ts': [
      { length: 512, flags: 0 },
      { length: 512, flags: 4 }
    ],
    '08-a-recursive-struct.ts': ['01011000000001010000000101050000000200000000', [{ id: 2, children: [] }]],
    '09-a-list-with-another-count.ts': [[4, 7], '0300040709'],
    '10-a-version-for-each-peer.ts': ['0201020000000304', '01010100000003'],
    '11-adapt-a-wire-type.ts': ['1970-01-02T00:00:00.000Z', '644', 'aabb', 0],
    '13-check-a-declaration.ts': [
      0,
      6,
      'name',
      'mon',
      13,
      'size',
      0,
      '4 bytes left over in a struct of a known version at offset 17',
      '01000000'
    ],
    '12-diagnose-invalid-input.ts': ['entity_addr_t of unknown type at offset 51 ([1])', 'ERR_CEPH_CODEC', 51, ['[1]']],
    '14-a-packed-struct-and-its-crc.node.ts': [{ tag: 17, flags: 0, tid: 1n, crc: 266326174 }],
    '05-a-field-that-depends-on-another.ts': [
      { op: 10, count: 2, shards: [4, 7], returnCode: -2 },
      '02010700000001000000020407',
      [
        { flags: 0, crc: 0 },
        { flags: 1, crc: 7 }
      ]
    ],
    '02-a-wire-table.ts': [
      4096n,
      '{"fsid":"01234567-89ab-cdef-0123-456789abcdef","name":"rbd","pg_bytes":{"7":4096},"pg_temp":[{"pg":"1.1f","osds":[2,0]}]}',
      ...[
        ['fsid', 6, 16],
        ['name', 22, 7],
        ['pg_bytes', 29, 16],
        ['pg_temp', 45, 33],
        ['pg_temp [0] pg', 49, 17],
        ['pg_temp [0] osds', 66, 12]
      ].flat()
    ]
  },
  { browser: true }
)
