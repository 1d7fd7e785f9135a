/*
  The same random calls on a local directory through node:fs/promises, and on a directory with the same path in CephFS.
*/
import * as local from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { Errno } from '@cephwire/codec'
import { createRandom } from '@cephwire/testing/random'
import { SEED, sized } from '@cephwire/testing/sweep'
import { expect } from 'chai'
import { describeWithTestbed } from './fixture.ts'
import type { Stats } from 'node:fs'
import type { Random } from '@cephwire/testing/random'

/** The type that both implementations have for these calls. */
type Fs = typeof local
type Call = readonly [method: string, ...args: unknown[]]

const CALLS = sized(400, 20_000)
/** Number of trees that change at the same time. */
const TREES = 4
const FLAGS = ['r', 'r+', 'w', 'w+', 'wx', 'a', 'a+', 'ax']
/** Modes that leave the owner all permissions, because a client without the option `uid` does not check any. */
const MODES = [0o700, 0o755, 0o777, 0o741, 0o1777]
/** Times before this one were set by utimes(). */
const SET_TIMES_END_MS = 1e12

class Generator {
  readonly #random: Random
  readonly #root: string

  constructor(random: Random, root: string) {
    this.#random = random
    this.#root = root
  }

  next(): Call {
    const [path, plain] = [() => this.#path(), () => `${this.#root}/${this.#names()}`]
    const calls: readonly (readonly [weight: number, create: () => Call])[] = [
      [6, () => ['mkdir', path(), { mode: this.#pick(MODES) }]],
      [3, () => ['mkdir', plain(), { recursive: true }]],
      [6, () => ['writeFile', path(), this.#text(), { flag: this.#pick(['w', 'w', 'wx', 'a', 'r+']) }]],
      [2, () => ['appendFile', path(), this.#text(), { mode: this.#pick(MODES) }]],
      [4, () => ['readFile', path(), 'utf8']],
      [5, () => ['open', path(), this.#pick(FLAGS), Array.from({ length: 4 }, () => this.#handleCall())]],
      [2, () => ['truncate', path(), this.#random.below(40)]],
      [3, () => [this.#pick(['stat', 'lstat']), path()]],
      [1, () => ['access', path()]],
      [2, () => ['readdir', path(), { withFileTypes: this.#pick([true, false]) }]],
      [1, () => ['opendir', path()]],
      [3, () => ['symlink', this.#target(), path()]],
      [2, () => ['readlink', path()]],
      [2, () => ['realpath', path()]],
      [3, () => ['link', path(), path()]],
      [6, () => ['rename', path(), path()]],
      [4, () => ['unlink', path()]],
      [3, () => ['rmdir', path()]],
      [3, () => ['rm', plain(), { recursive: this.#pick([true, false]), force: this.#pick([true, false]) }]],
      [2, () => ['copyFile', path(), path(), this.#pick([0, local.constants.COPYFILE_EXCL])]],
      [1, () => ['chmod', path(), this.#pick(MODES)]],
      [2, () => [this.#pick(['utimes', 'lutimes']), path(), 1000, this.#random.below(1e6) / 4]]
    ]
    let choice = this.#random.below(calls.reduce((sum, [weight]) => sum + weight, 0))
    return calls.find(([weight]) => (choice -= weight) < 0)![1]()
  }

  #handleCall(): Call {
    const position = this.#pick([null, null, this.#random.below(40)])
    return this.#pick<Call>([
      ['write', this.#text(), position],
      ['write', this.#text(), position],
      ['read', { length: 1 + this.#random.below(20), position }],
      ['readFile', 'utf8'],
      ['writeFile', this.#text()],
      ['truncate', this.#random.below(40)],
      ['stat']
    ])
  }

  #path(): string {
    const odd = ['/', '/.', `/../${this.#names()}`, `//${this.#names()}`, `/${'n'.repeat(256)}`]
    return `${this.#root}/${this.#names()}${this.#random.below(6) === 0 ? this.#pick(odd) : ''}`
  }

  #target(): string {
    return this.#pick(['', '', '../', `${this.#root}/`]) + this.#names()
  }

  #names(): string {
    return Array.from({ length: this.#pick([1, 1, 1, 2, 2, 3]) }, () => this.#pick(['a', 'b', 'c', 'é'])).join('/')
  }

  #text(): string {
    return this.#random.next().toString(36).slice(this.#random.below(14))
  }

  #pick<T>(values: readonly T[]): T {
    return values[this.#random.below(values.length)]!
  }
}

const invoke = (target: object, [method, ...args]: Call): Promise<unknown> =>
  (target as Record<string, (...args: unknown[]) => Promise<unknown>>)[method]!(...args)

/** Returns the result or the error of a call, without the parts that depend on the file system. */
async function outcomeOf(call: () => Promise<unknown>): Promise<unknown> {
  try {
    return { value: plain(await call()) }
  } catch (error) {
    const { code, errno, syscall, path, dest } = error as NodeJS.ErrnoException & { dest?: string }
    if (code === undefined) throw error
    // Node gives ERR_FS_EISDIR a positive errno. Ours is negative, like every other.
    return { code, errno: code === 'ERR_FS_EISDIR' ? -Math.abs(errno!) : errno, syscall, path, dest }
  }
}

function plain(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(each => JSON.stringify(plain(each))).sort()
  if (typeof value !== 'object' || value === null) return value
  if ('bytesWritten' in value) return value.bytesWritten
  if ('bytesRead' in value && 'buffer' in value)
    return (value.buffer as Buffer).toString('hex', 0, Number(value.bytesRead))
  if (!('isFile' in value)) return value
  const entry = value as Stats & { readonly name?: string }
  const kinds = [entry.isFile(), entry.isDirectory(), entry.isSymbolicLink()]
  if (entry.name !== undefined) return [entry.name, kinds]
  // The size and the link count of a directory differ among file systems.
  const { mode, size, nlink, mtimeMs } = entry
  return { kinds, mode, ...(!entry.isDirectory() && { size, nlink }), ...(mtimeMs < SET_TIMES_END_MS && { mtimeMs }) }
}

function perform(fs: Fs, call: Call): Promise<unknown> {
  const [method, path, flags, handleCalls] = call as readonly [string, string, string, Call[]]
  return outcomeOf(async () => {
    const results: unknown[] = []
    if (method === 'opendir') {
      for await (const entry of await fs.opendir(path)) results.push(entry)
      return results
    }
    if (method !== 'open') return await invoke(fs, call)
    const handle = await fs.open(path, flags)
    for (const each of handleCalls) results.push(await outcomeOf(() => invoke(handle, each)))
    await handle.close()
    return Object.fromEntries(results.entries())
  })
}

async function treeOf(fs: Fs, path: string): Promise<unknown> {
  const stats = await fs.lstat(path)
  if (stats.isSymbolicLink()) return [plain(stats), await fs.readlink(path)]
  if (stats.isFile()) return [plain(stats), await fs.readFile(path, 'hex')]
  const names = (await fs.readdir(path)).sort()
  return [plain(stats), await Promise.all(names.map(async name => [name, await treeOf(fs, join(path, name))]))]
}

/** Returns whether a path of the call goes up from the root, which would leave the temporary directory. */
async function leavesRoot(root: string, call: Call): Promise<boolean> {
  for (const path of call.filter(arg => typeof arg === 'string').filter(arg => arg.includes('/../'))) {
    if ((await local.realpath(path.slice(0, path.indexOf('/../'))).catch(() => '')) === root) return true
  }
  return false
}

/**
 * Returns whether the call is a copyFile() in which Node has an undocumented side effect. For a directory, it truncates and removes
 * the destination before it fails. It also gives the copy the source's mtime, which stays only if there is no data to write.
 */
async function isOddCopy([method, source]: Call): Promise<boolean> {
  const stats = method === 'copyFile' ? await local.stat(source as string).catch(() => undefined) : undefined
  return stats !== undefined && (stats.isDirectory() || (stats.size === 0 && stats.mtimeMs < SET_TIMES_END_MS))
}

/** Returns whether the call renames a path onto one of its ancestors, with a trailing slash on either. */
async function movesOntoAncestor([method, ...paths]: Call): Promise<boolean> {
  if (method !== 'rename' || !paths.some(path => (path as string).endsWith('/'))) return false
  // The slash fails for a parent that is a file, where every kernel gives ENOTDIR.
  const resolve = async (path: string): Promise<string> =>
    join(await local.realpath(`${dirname(path)}/`), basename(path))
  const [from, to] = await Promise.all(paths.map(path => resolve(path as string).catch(() => undefined)))
  return to !== undefined && from?.startsWith(`${to}/`) === true
}

/** Gives the result of a rename onto an ancestor the error of current Linux. Older kernels check the slash first. */
const withCurrentOrder = (result: unknown): unknown =>
  (result as { code?: string }).code === 'ENOTDIR'
    ? { ...(result as object), code: 'ENOTEMPTY', errno: -Errno.ENOTEMPTY }
    : result

/** Removes the links that lead out of the root. No other link can, because a target has at most one `..`. */
async function removeEscapes(root: string, both: readonly Fs[]): Promise<void> {
  for (const name of await local.readdir(root)) {
    const target = await local.readlink(join(root, name)).catch(() => '')
    if (target.startsWith('..')) await Promise.all(both.map(fs => fs.rm(join(root, name), { force: true })))
  }
}

/** Runs random calls in one tree. After a difference it empties the tree, so that one run reports several. */
async function compare(ceph: Fs, root: string, seed: number, codes: Set<unknown>): Promise<string[]> {
  const both = [local, ceph]
  const generator = new Generator(createRandom(seed), root)
  const differences: string[] = []
  const reset = (): Promise<unknown> =>
    Promise.all(both.map(fs => fs.rm(root, { recursive: true, force: true }).then(() => fs.mkdir(root))))
  await reset()
  for (let i = 1; i <= CALLS / TREES; i++) {
    const call = generator.next()
    if ((await leavesRoot(root, call)) || (await isOddCopy(call))) continue
    const before = await treeOf(local, root)
    let results = await Promise.all(both.map(fs => perform(fs, call)))
    if (await movesOntoAncestor(call)) results[0] = withCurrentOrder(results[0])
    for (const [, code] of JSON.stringify(results[0]).matchAll(/"code":"(\w+)"/g)) codes.add(code)
    await removeEscapes(root, both)
    if (i % 20 === 0 && isDeepStrictEqual(results[0], results[1])) {
      results = await Promise.all(both.map(fs => treeOf(fs, root)))
    }
    if (isDeepStrictEqual(results[0], results[1])) continue
    const lines = Object.entries({ call, node: results[0], cephwire: results[1], before })
    differences.push(lines.map(([name, value]) => `${name}: ${JSON.stringify(value).replaceAll(root, '~')}`).join('\n'))
    await reset()
  }
  return differences
}

describeWithTestbed(testbed => {
  describe('compared with node:fs/promises', () => {
    let directory: string
    before(async () => void (directory = await local.realpath(await local.mkdtemp(join(tmpdir(), 'cephwire-fs-')))))
    after(() => local.rm(directory, { recursive: true }))

    it(`${CALLS} random calls have the same results and errors as on a local disk (seed ${SEED})`, async () => {
      const umask =
        0o777 & ~(await local.mkdir(join(directory, 'umask')).then(() => local.stat(join(directory, 'umask')))).mode
      const fs = await testbed.connect({ umask })
      await fs.mkdir(directory, { recursive: true })
      const codes = new Set<unknown>()
      const trees = Array.from({ length: TREES }, (_, i) =>
        compare(fs as unknown as Fs, join(directory, String(i)), SEED * TREES + i, codes)
      )
      const differences = (await Promise.all(trees)).flat()
      expect(differences.length, differences.slice(0, 40).join('\n\n')).to.equal(0)
      expect([...codes]).to.include.members(['ENOENT', 'EEXIST', 'ENOTDIR', 'EISDIR', 'EBADF'])
    })
  })
})
