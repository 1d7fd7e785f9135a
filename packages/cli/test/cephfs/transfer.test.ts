import { execFileSync } from 'node:child_process'
import { setMaxListeners } from 'node:events'
import * as fs from 'node:fs'
import { posix } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Errno } from '@cephwire/codec'
import { itWith } from '@cephwire/tools/needs'
import { expect } from 'chai'
import { Failures } from '../../src/cephfs/context.js'
import { copy, putStdin, sync } from '../../src/cephfs/transfer.js'
import { localFileSystem } from '../../src/cephfs/tree/local.js'
import { temporaryDirectory } from '../support/files.js'
import { fakeIo } from '../support/io.js'
import { readTree, writeTree } from '../support/trees.js'
import { until } from '../support/until.js'
import type { CephfsFlags } from '../../src/cephfs/arguments.js'
import type { Entry, FileSystem } from '../../src/cephfs/tree/file-system.js'
import type { FakeIo } from '../support/io.js'
import type { Tree } from '../support/trees.js'

/*
  Both sides are the local disk. A test replaces single methods to play a hostile or failing file system.
*/
const disk = localFileSystem()
const MIB = 1024 * 1024

interface Setup {
  readonly flags?: CephfsFlags
  readonly source?: Partial<FileSystem>
  readonly destination?: Partial<FileSystem>
  readonly io?: FakeIo
}

interface Result {
  readonly exitCode: number
  readonly stdout: string
  readonly stderr: string
}

const errorOf = (code: keyof typeof Errno): Error => Object.assign(new Error(code), { code, errno: -Errno[code] })

const rejection = (work: Promise<unknown>): Promise<unknown> =>
  work.then(
    () => expect.fail('the command succeeded'),
    (error: unknown) => error
  )

/** Returns a listing of these entries, which ends with an error if one is given. */
async function* listing(entries: readonly Entry[], error?: Error): AsyncGenerator<Entry> {
  await Promise.resolve()
  yield* entries
  if (error !== undefined) throw error
}

/** Returns a source that calls `hook` after the first extent of each file. */
const afterFirstExtent = (hook: (path: string) => unknown): Partial<FileSystem> => ({
  async open(path) {
    const file = await disk.open(path)
    return {
      ...file,
      async *read(size) {
        for await (const extent of file.read(size)) {
          yield extent
          if (extent.offset === 0) await hook(path)
        }
      }
    }
  }
})

describe('copying between two file systems', () => {
  const temporary = temporaryDirectory()
  let count = 0
  let [base, from, to, outside] = ['', '', '', '']

  beforeEach(() => {
    base = temporary(String(count++))
    ;[from, to, outside] = [`${base}/from`, `${base}/to`, `${base}/outside`]
    writeTree(base, { from: {}, outside: { precious: 'keep' } })
  })
  afterEach(() => expect(readTree(outside)).to.deep.equal({ precious: 'keep' }))

  async function execute(command: 'copy' | 'sync' | 'stdin', args: readonly string[], setup: Setup): Promise<Result> {
    const { flags = {}, io = fakeIo() } = setup
    const context = { args, flags, io, failures: new Failures(io) }
    const source = { fs: { ...disk, ...setup.source }, path: posix, location: 'in the source' }
    const destination = { fs: { ...disk, ...setup.destination }, path: posix, location: 'in the destination' }
    if (command === 'copy') await copy(context, 'getting', source, destination)
    else if (command === 'sync') await sync(context, source, destination)
    else await putStdin(context, destination)
    return { exitCode: context.failures.exitCode, stdout: io.stdout.text(), stderr: io.stderr.text() }
  }
  const get = (args: readonly string[], setup: Setup = {}): Promise<Result> =>
    execute('copy', args, { flags: { recursive: true }, ...setup })
  const syncTree = (setup: Setup = {}): Promise<Result> => execute('sync', [from, to], setup)

  describe('get and put', () => {
    it('a recursive copy creates the destination, and copies into it once it exists', async () => {
      const tree = { a: 'one', empty: '', none: {}, d: { e: { b: 'two', link: '-> ../../a' } }, broken: '-> /no' }
      writeTree(from, tree)
      expect(await get([from, to])).to.deep.equal({ exitCode: 0, stdout: '', stderr: '' })
      expect(readTree(to)).to.deep.equal(tree)
      await get([`${from}/`, to])
      expect(readTree(to)).to.deep.equal({ ...tree, from: tree })
    })

    it('a source that ends in . or .. is copied as its content, not to the parent of the destination', async () => {
      writeTree(base, { from: { a: '1', d: {} }, to: {} })
      expect((await get([`${from}/d/..`, to])).exitCode).to.equal(0)
      expect(readTree(to)).to.deep.equal({ a: '1', d: {} })
    })

    it('a missing source and a directory without -r are reported, and the other sources are copied', async () => {
      writeTree(base, { from: { a: '1', d: {} }, to: {} })
      const { exitCode, stderr } = await get([`${from}/d`, `${from}/a`, to], { flags: {} })
      expect([exitCode, stderr]).to.deep.equal([21, `cephfs: ${from}/d is a directory; -r includes directories\n`])
      expect(readTree(to)).to.deep.equal({ a: '1' })
      expect(await get([`${from}/missing`, to])).to.include({
        exitCode: Errno.ENOENT,
        stderr: `cephfs: ${from}/missing does not exist in the source\n`
      })
    })

    it('the second of two sources with the same name is refused', async () => {
      writeTree(base, { from: { a: '1', d: { a: '2' } }, to: {} })
      expect((await get([`${from}/a`, `${from}/d/a`, to])).exitCode).to.equal(Errno.EEXIST)
      expect(readTree(to)).to.deep.equal({ a: '1' })
    })

    it('a file is not copied to a symbolic link, or to a missing directory, that the command line names', async () => {
      writeTree(base, { from: { a: '1' }, link: '-> outside/precious' })
      expect(await rejection(get([`${from}/a`, `${base}/link`]))).to.include({ exitCode: Errno.EEXIST })
      expect(await rejection(get([`${from}/a`, `${to}/`]))).to.include({ exitCode: Errno.ENOTDIR })
      expect(await rejection(get([`${from}/a`, from, to]))).to.include({ exitCode: Errno.ENOTDIR })
    })

    it('a copy keeps the mtime and the permissions, but not setuid, setgid or sticky', async () => {
      writeTree(from, { d: { program: 'x' } })
      fs.chmodSync(`${from}/d/program`, 0o7700)
      fs.chmodSync(`${from}/d`, 0o3700)
      for (const path of ['d/program', 'd']) fs.utimesSync(`${from}/${path}`, 1, 1_000_000.5)
      await get([from, to])
      expect(fs.statSync(`${to}/d/program`)).to.include({ mode: 0o100700, mtimeMs: 1_000_000_500 })
      expect(fs.statSync(`${to}/d`)).to.include({ mode: 0o40700, mtimeMs: 1_000_000_500 })
    })

    it('holes at the start, in the middle and at the end of a file stay holes', async () => {
      const fd = fs.openSync(`${from}/sparse`, 'w')
      for (const offset of [MIB + 5, 8 * MIB - 2]) fs.writeSync(fd, 'data', offset)
      fs.ftruncateSync(fd, 12 * MIB)
      fs.closeSync(fd)
      await get([`${from}/sparse`, to])
      expect(fs.readFileSync(to).equals(fs.readFileSync(`${from}/sparse`))).to.equal(true)
      expect(fs.statSync(to).blocks * 512).to.be.below(MIB / 2)
    })

    it('a name that is not valid UTF-8 keeps its bytes', async () => {
      const name = Buffer.from('caf\xe9', 'latin1')
      fs.writeFileSync(Buffer.concat([Buffer.from(`${from}/`), name]), 'x')
      await get([from, to])
      expect(fs.readdirSync(to, 'buffer')).to.deep.equal([name])
    })

    itWith('a FIFO is reported with its name escaped, and the other files are copied', ['mkfifo'], async () => {
      writeTree(from, { a: '1' })
      execFileSync('mkfifo', [`${from}/pipe\x1b\n`])
      const { exitCode, stderr } = await get([from, to])
      expect([exitCode, stderr]).to.deep.equal([95, `cephfs: cannot copy ${from}/pipe\\u{1b}\\n: it is a fifo\n`])
      expect(readTree(to)).to.deep.equal({ a: '1' })
    })

    it('stdin replaces a file', async () => {
      writeTree(base, { to: 'old' })
      await execute('stdin', ['-', to], { io: fakeIo({ stdin: Buffer.from('new') }) })
      expect(fs.readFileSync(to, 'utf8')).to.equal('new')
    })

    it('a private file that stdin replaces stays private', async () => {
      fs.writeFileSync(to, 'old', { mode: 0o600 })
      await execute('stdin', ['-', to], { io: fakeIo({ stdin: Buffer.from('new') }) })
      expect(fs.statSync(to).mode & 0o777).to.equal(0o600)
    })

    for (const [size, concurrency] of [
      [1, 128],
      [MIB, 32],
      [5 * MIB, 4]
    ] as const) {
      it(`${concurrency} files of ${size} bytes are copied at a time, and the listing is read only 128 files ahead`, async () => {
        writeTree(from, { a: 'x' })
        fs.truncateSync(`${from}/a`, size)
        const stats = fs.statSync(`${from}/a`)
        const seen = { listed: 0, opened: 0 }
        const interrupt = new AbortController()
        const source: Partial<FileSystem> = {
          async *list() {
            for (;;) yield await Promise.resolve({ name: String(seen.listed++), isDirectory: false, stats })
          },
          open: () =>
            new Promise((_resolve, reject) => {
              seen.opened++
              interrupt.signal.addEventListener('abort', () => reject(errorOf('EIO')))
            })
        }
        setMaxListeners(concurrency, interrupt.signal)
        const copying = rejection(get([from, to], { source, io: fakeIo({ signal: interrupt.signal }) }))
        await until('the first file', () => seen.opened > 0)
        await nextTurn()
        expect(seen).to.deep.equal({ listed: 129, opened: concurrency })
        interrupt.abort()
        await copying
      })
    }

    it('a small file that has not changed since it was listed takes one stat', async () => {
      writeTree(from, { a: 'one' })
      let stats = 0
      const open: FileSystem['open'] = async path => {
        const file = await disk.open(path)
        return { ...file, stat: () => file.stat().finally(() => stats++) }
      }
      await get([from, to], { source: { open } })
      expect([readTree(to), stats]).to.deep.equal([{ a: 'one' }, 1])
    })

    for (const content of ['x', 'two', 'longer']) {
      it(`a small file that is rewritten as "${content}" while it is first read is read again`, async () => {
        writeTree(from, { a: 'one' })
        fs.utimesSync(`${from}/a`, 1, 1)
        let reads = 0
        const source = afterFirstExtent(path => reads++ === 0 && fs.writeFileSync(path, content))
        expect(await get([from, to], { source })).to.include({ exitCode: 0 })
        expect(readTree(to)).to.deep.equal({ a: content })
      })
    }

    it('a small file that changes during both of its reads is reported', async () => {
      writeTree(from, { a: 'one' })
      const { exitCode } = await get([from, to], { source: afterFirstExtent(path => fs.appendFileSync(path, 'x')) })
      expect([exitCode, readTree(to)]).to.deep.equal([Errno.EAGAIN, {}])
    })

    it('a tree that is deeper and wider than the number of walkers is copied', async () => {
      const nested = (depth: number): Tree =>
        depth === 0 ? { leaf: 'x' } : { next: nested(depth - 1), other: { file: String(depth) } }
      writeTree(from, nested(40))
      await get([from, to])
      expect(readTree(to)).to.deep.equal(nested(40))
    })

    it('a long copy on a terminal shows files, bytes, rate and time left, and erases the line', async () => {
      writeTree(from, { a: 'x'.repeat(1024), b: 'y'.repeat(1024) })
      const io = fakeIo({ isTTY: true })
      const line = /getting: 1 files, 1 KiB of 2 KiB, \d+ B\/s, \ds left/
      const open: FileSystem['open'] = async path => {
        if (path.endsWith('b')) await until('progress', () => line.test(io.stderr.text()), 5000)
        return disk.open(path)
      }
      const { stderr } = await get([from, to], { io, source: { open } })
      expect(stderr.endsWith('\r\x1b[K')).to.equal(true)
    })
  })

  describe('a hostile source', () => {
    /** Returns a source whose top directory lists real entries under other names. */
    function renamed(names: readonly (readonly [listed: string, real: string])[]): Partial<FileSystem> {
      const entries = names.map(([name, real]) => {
        const stats = fs.lstatSync(`${from}/${real}`)
        return { name, isDirectory: stats.isDirectory(), stats }
      })
      return {
        list: path => (path === from ? listing(entries) : disk.list(`${from}/directory`)),
        lstat: () => disk.lstat(`${from}/file`),
        readlink: () => Promise.resolve(outside),
        open: () => disk.open(`${from}/file`)
      }
    }
    beforeEach(() => writeTree(from, { file: 'evil', link: `-> ${outside}`, directory: { precious: 'evil' } }))

    for (const name of ['', '.', '..', '../outside/precious', '/etc', 'a/b', 'a\0b']) {
      it(`the listed name ${JSON.stringify(name)} is refused, as a file and as a directory`, async () => {
        for (const real of ['file', 'directory']) {
          const { exitCode, stderr } = await syncTree({ source: renamed([[name, real]]) })
          expect(exitCode).to.equal(Errno.EINVAL)
          expect(stderr).to.include('it is not a file name')
          expect(readTree(to)).to.deep.equal({})
        }
      })
    }

    it('on Windows, backslashes, drives, streams, devices and trailing dots are refused', async () => {
      const bad = ['..\\x', 'C:', 'C:x', 'a:stream', 'NUL', 'com1.txt', 'aux .c', '.. ', 'a.', 'a\x01', '\udcff']
      const source = renamed([...bad, 'console', 'null.txt'].map(name => [name, 'file']))
      const { stderr } = await syncTree({ source, destination: localFileSystem('win32') })
      expect(stderr.match(/Windows does not allow it/g)).to.have.lengthOf(bad.length)
      expect(fs.readdirSync(to)).to.have.members(['console', 'null.txt'])
    })

    for (const order of [
      ['link', 'directory'],
      ['directory', 'link']
    ]) {
      it(`a ${order.join(' and a ')} with the same name do not lead outside`, async () => {
        const source = renamed(order.map(real => ['x', real]))
        for (const flags of [{}, {}, { delete: true } as const]) {
          expect((await syncTree({ source, flags })).exitCode).to.not.equal(0)
        }
      })
    }

    it('on a disk that ignores case and normalization, the second of two such names is refused', async () => {
      const source = renamed([
        ['A', 'link'],
        ['a', 'directory'],
        ['\u00e9', 'file'],
        ['E\u0301', 'file']
      ])
      const { stderr } = await syncTree({ source, destination: { foldsNames: () => Promise.resolve(true) } })
      expect(stderr.match(/another file is copied to/g)).to.have.lengthOf(2)
      expect(readTree(to)).to.deep.equal({ A: `-> ${outside}`, '\u00e9': 'evil' })
    })

    it('symbolic links in the destination are never followed: a file replaces one, a directory needs --delete', async () => {
      writeTree(to, { file: `-> ${outside}/precious`, directory: `-> ${outside}`, extra: `-> ${outside}` })
      const { exitCode, stderr } = await syncTree()
      expect(exitCode).to.equal(Errno.EEXIST)
      expect(stderr).to.include(`${to}/directory is a symlink, which a directory does not replace`)
      expect(readTree(to)).to.include({ file: 'evil', directory: `-> ${outside}` })
      expect((await syncTree({ flags: { delete: true } })).exitCode).to.equal(0)
      expect(readTree(to)).to.deep.equal(readTree(from))
    })
  })

  describe('a copy that does not finish', () => {
    beforeEach(() => writeTree(base, { from: { a: 'n'.repeat(5 * MIB) }, to: { a: 'old' } }))
    afterEach(async () => {
      expect(readTree(to)).to.deep.equal({ a: 'old' })
      expect((await syncTree()).stdout).to.match(/^1 copied/)
    })

    it('a read error keeps the old file and leaves no temporary file', async () => {
      const { exitCode, stdout } = await syncTree({ source: afterFirstExtent(() => Promise.reject(errorOf('EIO'))) })
      expect(exitCode).to.equal(Errno.EIO)
      expect(stdout).to.include('0 copied').and.include('1 failed')
    })

    it('^C keeps the old file and leaves no temporary file', async () => {
      const interrupt = new AbortController()
      const setup = { source: afterFirstExtent(() => interrupt.abort()), io: fakeIo({ signal: interrupt.signal }) }
      expect(await rejection(syncTree(setup))).to.equal(interrupt.signal.reason)
    })

    it('^C while stdin is read keeps the old file', async () => {
      const interrupt = new AbortController()
      async function* stdin(): AsyncGenerator<Uint8Array> {
        yield await Promise.resolve(Buffer.alloc(4 * MIB, 1))
        interrupt.abort()
      }
      const io = { ...fakeIo({ signal: interrupt.signal }), stdin: stdin() }
      expect(await rejection(execute('stdin', ['-', `${to}/a`], { io }))).to.equal(interrupt.signal.reason)
    })

    it('a file that shrinks while it is read is reported, not padded with zeros', async () => {
      const { exitCode, stderr } = await syncTree({ source: afterFirstExtent(path => fs.truncateSync(path, 10)) })
      expect(exitCode).to.equal(Errno.EAGAIN)
      expect(stderr).to.include('it changed while it was being copied')
    })

    it('a file that has fewer bytes than its size says is reported, not padded with zeros', async () => {
      const open: FileSystem['open'] = async path => {
        const file = await disk.open(path)
        return { ...file, stat: async () => Object.assign(await file.stat(), { size: 6 * MIB }) }
      }
      expect((await syncTree({ source: { open } })).exitCode).to.equal(Errno.EAGAIN)
    })

    it('a symbolic link that takes the place of a file before it is opened is not followed', async () => {
      const open: FileSystem['open'] = path => {
        fs.renameSync(path, `${base}/moved`)
        fs.symlinkSync(`${outside}/precious`, path)
        return disk.open(path)
      }
      expect((await syncTree({ source: { open } })).exitCode).to.equal(Errno.EAGAIN)
    })

    it('a full disk that is noticed only at close stops the whole copy', async () => {
      const full = errorOf('ENOSPC')
      const create: FileSystem['create'] = async (path, mode) => {
        const file = await disk.create(path, mode)
        return { ...file, close: () => file.close().then(() => Promise.reject(full)) }
      }
      expect(await rejection(syncTree({ destination: { create } }))).to.equal(full)
    })
  })

  describe('sync', () => {
    it('sync copies only the files whose size or mtime differs and the links whose target differs', async () => {
      writeTree(from, { same: '1', size: '1', time: '1', link: '-> a', d: { inner: '-> a' } })
      fs.utimesSync(`${from}/size`, 5, 5)
      await syncTree()
      fs.rmSync(`${from}/link`)
      writeTree(from, { size: '22', time: '2', link: '-> b' })
      for (const name of ['size', 'time']) fs.utimesSync(`${from}/${name}`, 5, 5)
      writeTree(to, { extra: 'stays' })
      expect((await syncTree()).stdout).to.equal('3 copied (3 B), 2 unchanged, 0 deleted, 0 failed\n')
      expect(readTree(to)).to.deep.equal({ ...readTree(from), extra: 'stays' })
    })

    it('sync copies a file that has changed although its listing has the old size and mtime', async () => {
      writeTree(from, { log: 'one' })
      await syncTree()
      const stats = fs.lstatSync(`${from}/log`)
      fs.appendFileSync(`${from}/log`, ' two')
      await syncTree({ source: { list: () => listing([{ name: 'log', isDirectory: false, stats }]) } })
      expect(readTree(to)).to.deep.equal({ log: 'one two' })
    })

    it('a directory gets its current mode, not that of an outdated listing', async () => {
      writeTree(from, { d: {} })
      const listed = { name: 'd', isDirectory: true, stats: await disk.lstat(`${from}/d`) }
      fs.chmodSync(`${from}/d`, 0o700)
      await syncTree({ source: { list: path => listing(path === from ? [listed] : []) } })
      expect(fs.statSync(`${to}/d`).mode & 0o777).to.equal(0o700)
    })

    it('a symbolic link that takes the place of a directory during its copy is reported', async () => {
      writeTree(from, { d: {} })
      const list: FileSystem['list'] = path => {
        if (path === `${from}/d`) {
          fs.rmdirSync(path)
          fs.symlinkSync(outside, path)
        }
        return disk.list(path)
      }
      expect((await syncTree({ source: { list } })).exitCode).to.equal(Errno.EAGAIN)
    })

    it('sync --delete does not follow a link that has replaced a directory since the listing', async () => {
      writeTree(base, { to: { swapped: '-> ../outside' } })
      const destination = {
        list: (path: string) => (path === to ? listing([{ name: 'swapped', isDirectory: true }]) : disk.list(path))
      }
      expect((await syncTree({ flags: { delete: true }, destination })).exitCode).to.equal(0)
      expect(readTree(to)).to.deep.equal({})
    })

    it('a dry run changes nothing, and prints the changes that sync --delete then makes', async () => {
      const old = { gone: { deep: { x: '1' } }, wasFile: '1', wasDirectory: { y: '1' }, kept: { gone: '1' } }
      writeTree(base, { from: { wasFile: { z: '2' }, wasDirectory: '2', kept: {}, new: { n: '2' } }, to: old })
      const flags = { delete: true, verbose: true } as const
      const dry = await syncTree({ flags: { ...flags, dryRun: true } })
      expect(readTree(to)).to.deep.equal(old)
      const real = await syncTree({ flags })
      expect(readTree(to)).to.deep.equal(readTree(from))
      expect(dry.stdout.replace('dry run: ', '').split('\n')).to.have.members(real.stdout.split('\n'))
      expect(real.stdout).to.include(`delete ${to}/gone/deep/x\n`).and.include('3 copied (3 B), 0 unchanged, 7 deleted')
    })

    it('sync with --format json prints its totals as JSON', async () => {
      writeTree(from, { a: '123' })
      const totals = { copied: 1, bytes: 3, directories: 1, unchanged: 0, deleted: 0, failed: 0, dry_run: false }
      expect(JSON.parse((await syncTree({ flags: { format: 'json' } })).stdout)).to.deep.equal(totals)
    })

    describe('with --delete', () => {
      const old = { d: { a: '1', extra: '1' } }
      const flags = { delete: true } as const
      beforeEach(() => writeTree(base, { from: { d: { a: '1' } }, to: old }))
      afterEach(() => expect(readTree(to)).to.deep.equal(old))

      it('sync --delete deletes nothing in a directory whose listing fails', async () => {
        const list: FileSystem['list'] = path => (path === from ? disk.list(path) : listing([], errorOf('EIO')))
        expect((await syncTree({ flags, source: { list } })).exitCode).to.equal(Errno.EIO)
      })

      it('sync --delete keeps a file whose original cannot be looked up', async () => {
        const lstat: FileSystem['lstat'] = path =>
          path.endsWith('extra') ? Promise.reject(errorOf('EACCES')) : disk.lstat(path)
        expect((await syncTree({ flags, source: { lstat } })).exitCode).to.equal(Errno.EACCES)
      })

      it('sync --delete deletes nothing if an empty directory takes the place of the source meanwhile', async () => {
        const list: FileSystem['list'] = path => {
          if (path === `${to}/d`) {
            fs.renameSync(`${from}/d`, `${base}/moved`)
            fs.mkdirSync(`${from}/d`)
          }
          return disk.list(path)
        }
        expect((await syncTree({ flags, destination: { list } })).exitCode).to.equal(Errno.ESTALE)
      })

      it('sync --delete deletes nothing if the source is missing', async () => {
        fs.rmSync(from, { recursive: true })
        expect(await rejection(syncTree({ flags }))).to.include({
          exitCode: Errno.ENOENT,
          message: `${from} does not exist in the source`
        })
      })
    })
  })
})
