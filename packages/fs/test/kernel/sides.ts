/*
  The two sides of the model: the same system calls through the kernel's client and through ours
*/
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { posix } from 'node:path'
import { createInterface } from 'node:readline'
import { importTar } from '@cephwire/fs/tar'
import { archiveOf } from '../support/tar.ts'
import type { AddressInfo, Socket } from 'node:net'
import type { CephFs } from '@cephwire/fs'
import type { Kernel } from '@cephwire/testing/kernel'

/** Everything that can be seen of an entry. Times are nanoseconds, and the values of xattrs are in hex. */
export interface Entry {
  type: number
  permissions: number
  uid: number
  gid: number
  nlink: number
  ino: number
  rdev: number
  mtime: string
  atime: string
  xattrs: Record<string, string>
  /** Size of a file according to `lstat()`. */
  size: number | null
  /** Digest of a file, target of a link, or the names in a directory. */
  content: string | null
}

/** The system calls. Paths begin at the root of the file system, and data is in hex. */
export interface Side {
  describe(path: string): Promise<Entry>
  /** Writes to a file that is opened with the flags of Linux. */
  write(path: string, flags: number, mode: number, offset: number, data: string): Promise<unknown>
  truncate(path: string, size: number): Promise<unknown>
  mkdir(path: string, mode: number): Promise<unknown>
  symlink(path: string, target: string): Promise<unknown>
  mknod(path: string, type: number, major: number, minor: number): Promise<unknown>
  link(path: string, newPath: string): Promise<unknown>
  rename(path: string, newPath: string): Promise<unknown>
  remove(path: string): Promise<unknown>
  chmod(path: string, mode: number): Promise<unknown>
  chown(path: string, uid: number, gid: number): Promise<unknown>
  utimes(path: string, atime: string, mtime: string): Promise<unknown>
  setXattr(path: string, name: string, value: string | null): Promise<unknown>
}

export const digestOf = (data: Buffer): string => createHash('md5').update(data).digest('hex')

const AGENT = `
import hashlib, json, os, socket, stat, sys
os.chdir(sys.argv[1])
os.umask(0o022)
NOFOLLOW, kept = {'follow_symlinks': False}, []

def describe(path):
    s, size, content = os.lstat(path), None, None
    if stat.S_ISREG(s.st_mode):
        with open(path, 'rb') as file:
            size, content = s.st_size, hashlib.md5(file.read()).hexdigest()
    if stat.S_ISLNK(s.st_mode): content = os.readlink(path)
    if stat.S_ISDIR(s.st_mode): content = '/'.join(sorted(os.listdir(path)))
    xattrs = {name: os.getxattr(path, name, **NOFOLLOW).hex() for name in os.listxattr(path, **NOFOLLOW)}
    return dict(type=stat.S_IFMT(s.st_mode), permissions=stat.S_IMODE(s.st_mode), uid=s.st_uid, gid=s.st_gid, nlink=s.st_nlink,
        ino=s.st_ino, rdev=s.st_rdev, mtime=str(s.st_mtime_ns), atime=str(s.st_atime_ns), xattrs=xattrs, size=size, content=content)

# Every other file stays open for a while, with its data in the page cache.
def write(path, flags, mode, offset, data):
    fd = os.open(path, flags, mode)
    os.pwrite(fd, bytes.fromhex(data), offset)
    kept.insert(0 if len(data) % 4 else len(kept), fd)
    if len(kept) > 2: os.close(kept.pop(0))

# Linux fails with ESTALE if it learns during a rename that another client has moved a cached directory: moving the cached entry
# needs the lock that the rename holds. So the source is looked up first, without a stat, which would make the other side flush.
def rename(path, new):
    os.close(os.open(path, os.O_PATH | os.O_NOFOLLOW))
    os.rename(path, './' + new)

# truncate(2) can move the mtime back: from the future, or from the time of the host. The MDS does not raise time_warp_seq for that,
# so Linux can keep the later mtime, and differ from every other client. ftruncate(2) sets the mtime explicitly, which raises it.
def truncate(path, size):
    fd = os.open(path, os.O_WRONLY)
    os.ftruncate(fd, size)
    os.close(fd)

calls = dict(describe=describe, write=write, truncate=truncate, mkdir=os.mkdir, chmod=os.chmod, chown=os.lchown,
    symlink=lambda path, target: os.symlink(target, path),
    mknod=lambda path, type, major, minor: os.mknod(path, type | 0o644, os.makedev(major, minor)),
    link=lambda path, new: os.link(path, './' + new, **NOFOLLOW),
    rename=rename,
    remove=lambda path: (os.rmdir if stat.S_ISDIR(os.lstat(path).st_mode) else os.unlink)(path),
    utimes=lambda path, atime, mtime: os.utime(path, ns=(int(atime), int(mtime)), **NOFOLLOW),
    setXattr=lambda path, name, value:
        os.removexattr(path, name, **NOFOLLOW) if value is None else os.setxattr(path, name, bytes.fromhex(value), **NOFOLLOW))

host = socket.create_connection(('127.0.0.1', int(sys.argv[2])))
host.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
for line in host.makefile():
    name, path, *args = json.loads(line)
    try: reply = [None, calls[name]('./' + path, *args)]
    except OSError as error: reply = [str(error), None]
    host.sendall((json.dumps(reply) + '\\n').encode())
`

/** Starts a program in the guest that makes the calls on a mount, one at a time. It ends with the guest. */
export async function kernelSide(kernel: Kernel, mountPoint: string): Promise<Side> {
  const server = createServer({ noDelay: true })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const connected = once(server, 'connection') as Promise<[Socket]>
  await writeFile(`${kernel.dir}/agent.py`, AGENT)
  const { port } = server.address() as AddressInfo
  const agent = kernel.mustRun(`/usr/bin/python3 -S -X utf8 agent.py ${mountPoint} ${port}`, { timeout: Infinity })
  const ended = agent.then(() => Promise.reject(new Error('The program in the guest has ended')))
  const [socket] = await Promise.race([connected, ended]).finally(() => server.close())
  const lines = createInterface({ input: socket.on('error', () => undefined) }).on('error', () => undefined)
  const replies = lines[Symbol.asyncIterator]()
  const call = async (...request: unknown[]): Promise<unknown> => {
    socket.write(`${JSON.stringify(request)}\n`)
    const reply = await replies.next()
    const [error, value] = JSON.parse(reply.done === true ? await ended : reply.value) as [string | null, unknown]
    if (error !== null) throw new Error(`Linux ${kernel.version}: ${error}`)
    return value
  }
  // A promise would take a method `then` for that of another promise.
  return new Proxy({} as Side, { get: (_, name) => (name === 'then' ? undefined : call.bind(null, name)) })
}

/** Type flags of tar for the types that only an import creates. */
const TAR_TYPES: Readonly<Record<number, string>> = { 0o020000: '3', 0o060000: '4', 0o010000: '6' }

export function ourSide(fs: CephFs): Side {
  return {
    async describe(path) {
      const stats = await fs.lstat(path, { bigint: true })
      const xattrs = await fs.getXattrs(path, { follow: false, encoding: 'hex' })
      let content = stats.isFile() ? digestOf(await fs.readFile(path)) : null
      if (stats.isSymbolicLink()) content = await fs.readlink(path)
      if (stats.isDirectory()) content = (await fs.readdir(path)).join('/')
      const { mode, uid, gid, nlink, ino, rdev } = stats
      return {
        ...{ type: Number(mode) & 0o170000, permissions: Number(mode) & 0o7777, uid: Number(uid), gid: Number(gid) },
        ...{ nlink: Number(nlink), ino: Number(ino), rdev: Number(rdev) },
        ...{ mtime: String(stats.mtimeNs), atime: String(stats.atimeNs), xattrs: Object.fromEntries(xattrs) },
        size: stats.isFile() ? Number(stats.size) : null,
        content
      }
    },
    async write(path, flags, mode, position, data) {
      const file = await fs.open(path, flags, mode)
      await file.write(Buffer.from(data, 'hex'), { position }).finally(() => file.close())
    },
    truncate: (path, size) => fs.truncate(path, size),
    // The guest's clock lags, so to Linux the mtime of a new directory is in the future. If Linux then adds an entry, the MDS
    // moves the mtime back. With the cap Fx, Linux keeps the later one, and differs from every other client.
    mkdir: (path, mode) => fs.mkdir(path, mode).then(() => fs.utimes(path, 1, 1)),
    symlink: (path, target) => fs.symlink(target, path),
    mknod(path, type, major, minor) {
      const member = { name: 'node', type: TAR_TYPES[type]!, device: [major, minor] as const }
      return importTar(fs, [archiveOf({ ...member, pax: { path: posix.basename(path) } })], posix.dirname(path))
    },
    link: (path, newPath) => fs.link(path, newPath),
    rename: (path, newPath) => fs.rename(path, newPath),
    remove: path => fs.rm(path, { recursive: true }),
    chmod: (path, mode) => fs.chmod(path, mode),
    chown: (path, uid, gid) => fs.lchown(path, uid, gid),
    utimes: (path, atime, mtime) => fs.lutimes(path, BigInt(atime), BigInt(mtime)),
    setXattr: (path, name, value) =>
      value === null
        ? fs.removeXattr(path, name, { follow: false })
        : fs.setXattr(path, name, Buffer.from(value, 'hex'), { follow: false })
  }
}
