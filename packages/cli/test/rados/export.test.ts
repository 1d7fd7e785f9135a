import { randomBytes } from 'node:crypto'
import { readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { run } from '@cephwire/cli'
import { encode } from '@cephwire/codec'
import { connect } from '@cephwire/rados'
import { createTestMonitor } from '@cephwire/test-monitor'
import { until } from '@cephwire/testing/async'
import { expect } from 'chai'
import { Readable } from 'node:stream'
import { RecordReader } from '../../src/record-reader.ts'
import {
  SectionType,
  superHeader,
  dataCodec,
  entriesCodec,
  objectBeginCodec,
  pgBeginCodec,
  section,
  sectionsOf
} from '../../src/rados/dump.ts'
import { readWhole } from '../../src/rados/export.ts'
import { temporaryDirectory } from '../support/files.ts'
import { fakeIo } from '../support/io.ts'
import type { Pool } from '@cephwire/rados'
import type { TestCluster } from '@cephwire/test-monitor'

describe('cephwire rados export and import', () => {
  const file = temporaryDirectory()
  let cluster: TestCluster
  let conf: string

  const rados = async (pool: string, line: string, stdin: Uint8Array = Buffer.alloc(0)) => {
    const io = fakeIo({ stdin })
    const code = await run(['rados', '-c', conf, '-p', pool, ...line.split(' ')], io)
    return { code, out: io.stdout.bytes(), text: io.stdout.text(), errors: io.stderr.text() }
  }

  before(async () => {
    cluster = await createTestMonitor({ osds: 1 })
    for (const pool of ['full', 'empty', 'small']) cluster.state.osdmap.addPool(pool, { pgNum: 4 })
    conf = await cluster.writeConf(dirname(file('ceph.conf')))
    const client = await connect({ conf })
    const pool = await client.openPool('full')
    await pool.writeFull('large', randomBytes(9_000_000))
    await pool.writeOp('large').setXattr('owner', 'me').setOmapHeader('head').run()
    await pool.setOmap(
      'large',
      Array.from({ length: 1100 }, (_, i) => [`key ${i}`, `value ${i}`] as const)
    )
    await pool.with({ namespace: 'n:1' }).writeFull('large', 'another')
    await pool.with({ locator: 'beside' }).writeFull('located', 'x')
    await pool.writeOp('nothing').create().run()
    await (
      await client.openPool('small')
    )
      .writeOp('a')
      .writeFull('abc')
      .setXattr('b', 'c')
      .setOmap([['d', 'e']])
      .run()
    await client.close()
  })
  after(() => cluster.destroy())

  it('`rados export` followed by `rados import` reproduces a pool exactly', async () => {
    const exported = await rados('full', 'export')
    const imported = await rados('empty', 'import -', exported.out)
    expect([exported.errors, imported.code, imported.errors]).to.deep.equal(['', 0, ''])
    expect(imported.text)
      .to.match(/^Importing pool\nWrite #/)
      .and.include('Write #-9223372036854775808:00000000:n%3a1::large:head#\n')
      .and.include(':00000000::beside:located:head#\n')
    expect((await rados('empty', `export ${file('again')}`)).code).to.equal(0)
    expect(readFileSync(file('again')).equals(exported.out)).to.equal(true)
  })

  it('`rados import` replaces existing objects, except with --no-overwrite or --dry-run', async () => {
    const { out } = await rados('small', 'export')
    writeFileSync(file('small'), out)
    const name = '#-9223372036854775808:00000000:::a:head#\n'
    const importLog = async (flags: string): Promise<string> => {
      const { code, text, errors } = await rados('small', `import ${flags}${file('small')}`)
      expect([code, errors]).to.deep.equal([0, ''])
      return text.replace('Importing pool\n', '')
    }
    await rados('small', 'put a -', Buffer.from('a longer one'))
    await rados('small', 'setxattr a other value')
    expect(await importLog('--dry-run ')).to.equal(`***Overwrite*** ${name}`)
    expect(await importLog('--dry-run --no-overwrite ')).to.equal(`Skipping existing ${name}`)
    expect(await importLog('--no-overwrite ')).to.equal(`Skipping existing ${name}`)
    expect((await rados('small', 'get a -')).text).to.equal('a longer one')
    expect(await importLog('')).to.equal(`***Overwrite*** ${name}`)
    expect((await rados('small', 'export')).out.equals(out)).to.equal(true)
  })

  it('rados import reads a PG exported by ceph-objectstore-tool and skips its snapshot clones', async () => {
    const pg = (shard: number): Uint8Array => {
      const begin = encode(pgBeginCodec, { pgid: { pool: 7n, seed: 26 }, more: Uint8Array.of(1, 2, 3, shard) })
      const object = { key: '', oid: 'p', hash: 1, max: false, nspace: '', pool: 7n }
      const beginOf = (snap: bigint): Uint8Array =>
        encode(objectBeginCodec, { object: { ...object, snap }, generation: 2n ** 64n - 1n, shard: -1 })
      const data = encode(dataCodec, { offset: 0n, len: 3n, data: Buffer.from('now') })
      const xattrs = [['_', 'x'] as const, ['snapset', 'x'] as const, ['_mine', 'y'] as const]
      const entries = new Map(xattrs.map(([name, value]) => [name, Buffer.from(value)]))
      return Buffer.concat([
        superHeader(),
        ...section(SectionType.PgBegin, begin),
        ...section(SectionType.PgMetadata, Buffer.alloc(3_000_000)),
        ...section(SectionType.ObjectBegin, beginOf(4n)),
        ...section(SectionType.ObjectEnd),
        ...section(SectionType.ObjectBegin, beginOf(2n ** 64n - 2n)),
        ...section(SectionType.Data, data),
        ...section(SectionType.Attrs, encode(entriesCodec, { entries })),
        ...section(SectionType.ObjectEnd),
        ...section(SectionType.PgEnd)
      ])
    }
    expect(await rados('empty', 'import -', pg(0xff))).to.include({
      errors: '',
      text: 'Importing from pgid 7.1a\nSkipping non-head for #7:80000000:::p:4#\nWrite #7:80000000:::p:head#\n'
    })
    expect((await rados('empty', 'get p -')).text).to.equal('now')
    expect((await rados('empty', 'listxattr p')).text).to.equal('mine\n')
    expect((await rados('empty', 'import -', pg(1))).errors).to.equal(
      'Importing Erasure Coded shard is not supported\n'
    )
  })

  it('`rados export` fails with a one-line error if an OSD does not reply', async () => {
    for (const osd of cluster.osds) osd.faults = { silent: true }
    const { code, errors } = await rados('full', `--rados-osd-op-timeout 1 export ${file('none')}`)
    for (const osd of cluster.osds) osd.faults = {}
    expect(code).to.equal(1)
    expect(errors).to.match(/^error from export: \(110\) Connection timed out.*\n$/)
  })

  it('sectionsOf() throws FileError for an export file truncated at any byte', async () => {
    const { out } = await rados('small', 'export')
    const read = async (bytes: Uint8Array): Promise<void> => {
      for await (const { type } of sectionsOf(
        new RecordReader(Readable.from([bytes], { objectMode: true }), 'a section')
      )) {
        if (type === SectionType.PoolEnd) return
      }
    }
    await read(out)
    for (let end = 0; end < out.length; end++) {
      const error = await read(out.subarray(0, end)).catch((error: unknown) => error)
      expect(error, `the first ${end} bytes`).to.have.property('code', 'ERR_CEPH_CLI_FILE')
    }
  })

  const corruptions: readonly (readonly [what: string, change: (file: Buffer) => Uint8Array, expected: RegExp])[] = [
    ['a file of another type', () => Buffer.from('#!/bin/sh\necho hello'), /not a rados export file/],
    [
      'a newer format version',
      file => Buffer.concat([file.subarray(0, 4), Buffer.from([3]), file.subarray(5)]),
      /version 3/
    ],
    ['a truncated file', file => file.subarray(0, file.length / 2), /unexpected end of file/],
    ['a corrupt section footer', file => Buffer.from(file).fill(1, file.length - 24, file.length - 18), /it|section/]
  ]
  for (const [what, change, expected] of corruptions) {
    it(`rados import rejects ${what} with one error line`, async () => {
      const { out } = await rados('small', 'export')
      const { code, errors } = await rados('empty', 'import -', change(out))
      expect(code).to.equal(1)
      expect(errors)
        .to.match(/^error from import: stdin: .*\n$/)
        .and.match(expected)
    })
  }

  it('`rados export` skips a large object that is removed after its first part was read', async () => {
    cluster.state.osdmap.addPool('shrinking', { pgNum: 1 })
    const client = await connect({ conf })
    try {
      const pool = await client.openPool('shrinking')
      for (const oid of ['first', 'second']) await pool.writeFull(oid, Buffer.alloc(2 ** 22))
      const [kept = '', removed = ''] = (await rados('shrinking', 'ls')).text.split('\n')
      const io = fakeIo()
      const write: typeof io.stdout.write = (bytes, written) =>
        io.stdout.write(bytes, () =>
          bytes.length > 2 ** 22 ? void pool.remove(removed).then(() => written(), written) : written()
        )
      expect(await run(['rados', '-c', conf, '-p', 'shrinking', 'export'], { ...io, stdout: { write } })).to.equal(0)
      expect([kept, removed].map(oid => io.stdout.bytes().includes(oid))).to.deep.equal([true, false])
    } finally {
      await client.close()
    }
  })

  /** Runs a command on a pool with the objects `a` and `b`, and calls `change` once, when the first large part is printed. */
  async function whileChanging(name: string, line: string, change: (pool: Pool) => Promise<unknown>) {
    cluster.state.osdmap.addPool(name, { pgNum: 1 })
    const client = await connect({ conf })
    const pool = await client.openPool(name)
    for (const oid of ['a', 'b']) await pool.writeFull(oid, Buffer.alloc(2 ** 22 + 8, 'o'))
    const io = fakeIo()
    let changed: Promise<unknown> | undefined
    const write: typeof io.stdout.write = (bytes, written) =>
      io.stdout.write(bytes, () =>
        bytes.length < 2 ** 16 ? written() : void (changed ??= change(pool)).then(() => written(), written)
      )
    const code = await run(['rados', '-c', conf, '-p', name, ...line.split(' ')], { ...io, stdout: { write } })
    await client.close()
    return { code, out: io.stdout.bytes(), errors: io.stderr.text() }
  }
  const replace = (pool: Pool) =>
    Promise.all(['a', 'b'].map(oid => pool.writeFull(oid, Buffer.alloc(2 ** 22 + 8, 'n'))))

  it('`rados export` has one version of a large object that is replaced after its first part was read', async () => {
    const { code, out } = await whileChanging('replaced', 'export', replace)
    cluster.state.osdmap.addPool('restored', { pgNum: 1 })
    await rados('restored', 'import -', out)
    const letters = await Promise.all(
      ['a', 'b'].map(async oid => new Set((await rados('restored', `get ${oid} -`)).out).size)
    )
    expect([code, letters]).to.deep.equal([0, [1, 1]])
  })

  it('`rados export` has one version of an omap of several pages that changes without a pause', async () => {
    for (const pool of ['busy', 'calm']) cluster.state.osdmap.addPool(pool, { pgNum: 1 })
    await using client = await connect({ conf })
    const pool = await client.openPool('busy')
    const keys = Array.from({ length: 2000 }, (_, i) => String(i).padStart(4, '0'))
    await pool.setOmap(
      'index',
      keys.map(key => [key, '0'] as const)
    )
    const stop = new AbortController()
    const keepWriting = async (): Promise<void> => {
      for (let n = 1; !stop.signal.aborted; n++)
        await pool.setOmap(
          'index',
          ['0000', '1999'].map(key => [key, `${n}`] as const)
        )
    }
    const writers = [keepWriting(), keepWriting()]
    const exported = await rados('busy', 'export')
    stop.abort()
    await Promise.all(writers)
    expect(exported.errors).to.equal('')
    await rados('calm', 'import -', exported.out)
    const restored = new Map(await Array.fromAsync((await client.openPool('calm')).listOmap('index', 'utf8')))
    expect([[...restored.keys()], restored.get('0000')]).to.deep.equal([keys, restored.get('1999')])
  })

  it('the op that reads a changed object again takes a bounded part of a large omap, and leaves the rest for later ops', async () => {
    cluster.state.osdmap.addPool('heavy', { pgNum: 1 })
    await using client = await connect({ conf })
    const pool = await client.openPool('heavy')
    await pool.setOmap(
      'index',
      Array.from({ length: 3000 }, (_, i) => [String(i).padStart(4, '0'), 'v'.repeat(96)] as const)
    )
    const omapWithin = async (maxOmapBytes?: number) => {
      const { values, more } = (await readWhole(pool, 'index', { signal: new AbortController().signal }, maxOmapBytes))
        .results[3]
      return { entries: values.size, more }
    }
    expect(await omapWithin(1000 * 100)).to.deep.equal({ entries: 768 + 1024, more: true })
    expect(await omapWithin()).to.deep.equal({ entries: 3000, more: false })
  })

  it('`rados put` fails if another upload replaces its object, and leaves that upload intact', async () => {
    cluster.state.osdmap.addPool('contested', { pgNum: 1 })
    const get = async (): Promise<string> => (await rados('contested', 'get a -')).text
    async function* slowly(): AsyncGenerator<Buffer> {
      yield Buffer.from('AAAA')
      await until('the first block', async () => (await get()) === 'AAAA')
      await rados('contested', 'put a - -b 4', Buffer.from('AAAABBBB'))
      yield Buffer.from('AAAA')
    }
    const io = fakeIo()
    const code = await run(['rados', '-c', conf, ...'-p contested put a - -b 4'.split(' ')], { ...io, stdin: slowly() })
    expect(`${code} ${io.stderr.text()}`).to.match(/^1 error putting contested.a: .*Stale/)
    expect(await get()).to.equal('AAAABBBB')
  })

  it('`rados ls` lists a removed object that a snapshot holds, as rados does', async () => {
    cluster.state.osdmap.addPool('held', { pgNum: 1 })
    for (const line of ['create a', 'mksnap monday', 'rm a']) await rados('held', line)
    expect((await rados('held', 'ls')).text).to.equal('a\n')
  })

  it('`rados get` fails if its object is replaced meanwhile, but not if it only grows', async () => {
    const mixed = await whileChanging('mixed', 'get a - -b 65536', replace)
    expect(`${mixed.code} ${mixed.errors}`).to.match(/^1 error getting .*Stale.*\n$/)
    const grown = await whileChanging('grown', 'get a - -b 65536', pool => pool.append('a', 'more'))
    expect([grown.code, grown.out.length]).to.deep.equal([0, 2 ** 22 + 12])
  })

  it('`rados cppool` keeps the locator of an object', async () => {
    cluster.state.osdmap.addPool('copy', { pgNum: 4 })
    expect((await rados('full', 'cppool full copy')).code).to.equal(0)
    expect((await rados('copy', '--object-locator beside get located -')).text).to.equal('x')
  })
})
