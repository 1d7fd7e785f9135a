import { execFileSync } from 'node:child_process'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { bundleLibrary } from '@cephwire/build/bundle'
import { describeWith, npmCommand } from '@cephwire/testing/needs'
import { expect } from 'chai'
import { buildSync } from 'esbuild'

const root = fileURLToPath(new URL('..', import.meta.url))
const require = createRequire(import.meta.url)

/** Script that relies on `instanceof CodecError` across two entry points of the package. */
const acrossEntryPoints = `
const { CodecError, encode } = require('@cephwire/codec')
const { record, u8 } = require('@cephwire/codec/struct')
try { encode(record({ a: u8 }), null) } catch (error) { console.log(error instanceof CodecError) }
`

describeWith('the npm tarball', ['tar'], () => {
  let folder: string

  const run = (command: string, args: readonly string[], cwd = folder): string =>
    execFileSync(command, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] })

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cephwire-codec-'))
    // A copy is packed, so that the clone is not left with a build that lacks its types.
    const copy = join(folder, 'copy')
    cpSync(root, copy, { recursive: true, filter: path => basename(path) !== 'out-tsc' })
    await bundleLibrary(root, join(copy, 'dist'))
    // npm's default cache is in the home directory, which may not be writable.
    run(
      ...npmCommand(
        'pack',
        '--silent',
        '--ignore-scripts',
        '--cache',
        join(folder, 'cache'),
        '--pack-destination',
        folder
      ),
      copy
    )
    const tarball = readdirSync(folder).find(name => name.endsWith('.tgz'))!
    run('tar', ['-xzf', tarball])
    mkdirSync(join(folder, 'node_modules/@cephwire'), { recursive: true })
    cpSync(join(folder, 'package'), join(folder, 'node_modules/@cephwire/codec'), { recursive: true })
    for (const name of ['binary-parser', 'buffer-layout']) {
      cpSync(join(root, '../../node_modules', name), join(folder, 'node_modules', name), { recursive: true })
    }
    writeFileSync(join(folder, 'package.json'), '{ "private": true, "type": "module" }')
  })

  after(() => rmSync(folder, { recursive: true, force: true }))

  it('the npm tarball depends on buffer-layout and binary-parser, and its main entry point loads neither', () => {
    const { dependencies } = require(join(folder, 'package/package.json')) as { dependencies: object }
    expect(dependencies).to.have.keys('binary-parser', 'buffer-layout')
    const loaded = "require('@cephwire/codec'); console.log(Object.keys(require.cache).join())"
    expect(run(process.execPath, ['--no-warnings', '-e', loaded])).not.to.match(/binary-parser|buffer-layout/)
  })

  it('an error keeps its name in a minified bundle', () => {
    const contents = `import { decode, entityAddrCodec } from '@cephwire/codec'
      try { decode(entityAddrCodec, new Uint8Array(0)) } catch (error) { console.log(error.name) }`
    const { outputFiles } = buildSync({
      stdin: { contents, resolveDir: folder },
      bundle: true,
      minify: true,
      write: false
    })
    expect(run(process.execPath, ['-e', outputFiles[0]!.text])).to.equal('TruncatedError\n')
  })

  it('instanceof recognizes an error of another copy of the package, and only by its own classes', () => {
    const program = `const [one, other] = [require('@cephwire/codec'), require('./package/dist/index.js')]
      const error = new other.TruncatedError('short')
      console.log([one.TruncatedError, one.CodecError, one.CephError, one.LimitError].map(type => error instanceof type).join())`
    expect(run(process.execPath, ['--no-warnings', '-e', program])).to.equal('true,true,true,false\n')
  })

  it('all entry points of the npm tarball share the same error classes', () => {
    const flags = ['--no-warnings', '--input-type=commonjs', '-e']
    expect(run(process.execPath, [...flags, acrossEntryPoints])).to.equal('true\n')
  })

  it('the npm tarball contains the expected files, and no tests or .tsbuildinfo', () => {
    const packed = join(folder, 'package')
    const files = readdirSync(packed)
    expect(files).to.have.members([
      'CHANGELOG.md',
      'LICENSE',
      'README.md',
      'REFERENCE.md',
      'dist',
      'package.json',
      'src'
    ])
    const all = readdirSync(packed, { recursive: true, encoding: 'utf8' })
    expect(all.filter(name => name.endsWith('.tsbuildinfo') || name.endsWith('.test.ts'))).to.deep.equal([])
  })
})
