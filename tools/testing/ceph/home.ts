import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { logDirectories } from './failure-logs.ts'
import { askAdminSocket } from './admin-socket.ts'
import { rememberDirectory, removeDirectory } from './process.ts'
import type { Release } from './releases.ts'
import { inside, releaseRoot } from './releases.ts'

const HOST_BYTECODE_CACHE = join(import.meta.dirname, '../../../node_modules/.cache/python-bytecode')

/** Temporary directory of a cluster. It has two paths if the release runs in a chroot. */
export class Home {
  readonly release: Release
  /** Path on the host. */
  readonly host: string
  /** Path as the daemons see it. */
  readonly inner: string

  constructor(release: Release) {
    const root = releaseRoot(release)
    // A Unix socket path is limited to 107 bytes. A long TMPDIR would leave too few for the admin sockets.
    const temporary = root === '/' && tmpdir().length < 60 ? tmpdir() : join(root, 'tmp')
    this.release = release
    this.host = mkdtempSync(join(temporary, 'cephwire-'))
    this.inner = root === '/' ? this.host : this.host.slice(root.length)
    rememberDirectory(this.host)
    for (const name of ['run', 'log', 'crash', 'python']) mkdirSync(join(this.host, name))
    logDirectories.set(basename(this.host), join(this.host, 'log'))
  }

  /** Removes the directory. The logs stay until the process exits, since a test often stops its cluster before it fails. */
  remove(): void {
    if (!existsSync(this.host)) return
    const logs = `${this.host}-log`
    renameSync(join(this.host, 'log'), logs)
    rememberDirectory(logs)
    logDirectories.set(basename(this.host), logs)
    removeDirectory(this.host)
  }

  /** Returns the argv that runs a daemon or tool of this cluster. */
  command(program: string, ...args: readonly string[]): string[] {
    return inside(this.release, [program, '-c', `${this.inner}/daemons.conf`, ...args])
  }

  /** Returns the argv that runs a Python program with this release's Ceph bindings. Its argument is the path of ceph.conf. */
  python(program: string): string[] {
    // The directory where Ceph's own Python programs find librados, whichever Python is first in PATH.
    return inside(this.release, ['/usr/bin/python3', '-c', program, `${this.inner}/daemons.conf`])
  }

  /**
   * Returns the argv that runs the manager, with a cache of Python bytecode. Debian does not compile the manager's
   * modules, and compiling them is half of its start-up time.
   */
  manager(...args: readonly string[]): string[] {
    const cache = this.release === 'pacific' ? HOST_BYTECODE_CACHE : '/var/cache/python-bytecode'
    const env = ['PYTHONDONTWRITEBYTECODE=', `PYTHONPYCACHEPREFIX=${cache}`, `PYTHONPATH=${this.inner}/python`]
    return ['env', ...env, ...this.command('ceph-mgr', ...args)]
  }

  /**
   * Lets the manager of Reef load its modules. Each imports bcrypt, whose Debian build refuses to run in a subinterpreter.
   * Only passwords are hashed with bcrypt, so an empty module takes its place.
   */
  allowManagerModules(): void {
    if (this.release === 'reef') writeFileSync(join(this.host, 'python/bcrypt.py'), '')
  }

  /** Sends a command to the admin socket of a daemon, such as `mon.a`. Returns its JSON output, if any. */
  async admin(daemon: string, prefix: string, args: Record<string, unknown>): Promise<unknown> {
    const output = await askAdminSocket(join(this.host, 'run', `${daemon}.asok`), { ...args, prefix, format: 'json' })
    if (output.startsWith('ERROR')) throw new Error(`${prefix} failed on ${daemon}: ${output}`)
    return output.trim() === '' ? undefined : JSON.parse(output)
  }

  /** Returns a daemon's output and its log. The text of a missing file is empty. */
  logs(name: string): { file: string; text: string }[] {
    return [`${name}.out`, `${name}.log`].map(file => {
      const path = join(this.host, 'log', file)
      return { file, text: existsSync(path) ? readFileSync(path, 'utf8').trimEnd() : '' }
    })
  }

  /** Returns the last lines of a daemon's logs, for error messages. */
  logTail(name: string): string {
    return this.logs(name)
      .filter(({ text }) => text !== '')
      .map(({ file, text }) => `--- ${file}\n${text.split('\n').slice(-15).join('\n')}`)
      .join('\n')
  }
}
