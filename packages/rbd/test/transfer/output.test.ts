import { execFile } from 'node:child_process'
import { mkdir, mkdtemp, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { rejection } from '@cephwire/testing/async'
import { itWith } from '@cephwire/testing/needs'
import { buildSync } from 'esbuild'
import { expect } from 'chai'
import { writeTo } from '../../src/transfer/output.ts'

describe('An export to a file', () => {
  let directory: string
  beforeEach(async () => {
    directory = await realpath(await mkdtemp(join(tmpdir(), 'cephwire-export-')))
  })
  afterEach(() => rm(directory, { recursive: true }))

  /** Writes four bytes and a hole to the file `disk` with the given permissions for its directory, and returns any error. */
  async function exportWith(...scopes: string[]): Promise<string> {
    const contents = `
      import { writeTo } from '../../src/transfer/output.ts'
      async function* exported() { yield [Buffer.from('data'), 2] }
      await writeTo(process.argv[2], exported(), {}).catch(error => console.log(error.code, error.message))`
    // A bundle needs no permission to read the sources.
    const { outputFiles } = buildSync({
      stdin: { contents, resolveDir: import.meta.dirname },
      conditions: ['@cephwire/source'],
      platform: 'node',
      format: 'esm',
      bundle: true,
      write: false
    })
    const flags = ['--permission', ...scopes.map(scope => `--allow-fs-${scope}=${directory}`), '--input-type=module']
    // The module that the test runner preloads would need permissions too.
    const env = { ...process.env, NODE_OPTIONS: '' }
    const running = promisify(execFile)(process.execPath, [...flags, '-', join(directory, 'disk')], { env })
    running.child.stdin!.end(outputFiles[0]!.text)
    return (await running).stdout
  }

  it('an export under --permission needs only to read and write the directory of its file', async () => {
    expect(await exportWith('read', 'write')).to.equal('')
    expect(await readdir(directory)).to.deep.equal(['disk'])
    expect(await readFile(join(directory, 'disk'), 'utf8')).to.equal('data\0\0')
  })

  it('an export that may not read its directory names the flags, and writes nothing', async () => {
    expect(await exportWith('write')).to.match(/^ERR_ACCESS_DENIED .*--allow-fs-read and --allow-fs-write/)
    expect(await readdir(directory)).to.deep.equal([])
  })

  itWith('an export whose directory is replaced rejects with the error of the system', ['POSIX'], async () => {
    const inner = join(directory, 'inner')
    await mkdir(inner)
    async function* exported(): AsyncGenerator<Buffer[]> {
      yield [Buffer.from('data')]
      await rename(inner, join(directory, 'moved'))
      await writeFile(inner, '')
    }
    expect(await rejection(writeTo(join(inner, 'disk'), exported(), {}))).to.have.property('code', 'ENOTDIR')
  })
})
