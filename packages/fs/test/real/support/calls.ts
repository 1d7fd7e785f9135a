/*
  One call of each kind, on a directory that has the entries `file`, `link` and `sub/file`.
*/
import { Writable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { CephFs } from '@cephwire/fs'

const discard = (): Writable => new Writable({ write: (_chunk, _encoding, done) => done() })

export const calls: Readonly<Record<string, (fs: CephFs, dir: string) => Promise<unknown>>> = {
  'stat of a file': (fs, dir) => fs.stat(`${dir}/link`),
  'stat of a directory': (fs, dir) => fs.stat(dir),
  'a call that fails': (fs, dir) => fs.readFile(dir).catch(() => undefined),
  readdir: (fs, dir) => fs.readdir(dir, { recursive: true }),
  opendir: async (fs, dir) => (await fs.opendir(dir)).read(),
  readFile: (fs, dir) => fs.readFile(`${dir}/file`),
  writeFile: (fs, dir) => fs.writeFile(`${dir}/file`, 'ours'),
  'writeFile of a new file': (fs, dir) => fs.writeFile(`${dir}/new`, 'ours'),
  appendFile: (fs, dir) => fs.appendFile(`${dir}/file`, 'ours'),
  truncate: (fs, dir) => fs.truncate(`${dir}/file`, 1),
  'close of a handle': async (fs, dir) => (await fs.open(`${dir}/file`, 'r+')).close(),
  'a read stream': (fs, dir) => buffer(fs.createReadStream(`${dir}/file`)),
  'a piped read stream': (fs, dir) => pipeline(fs.createReadStream(`${dir}/file`), discard()),
  'a read stream of a handle': async (fs, dir) => (await fs.open(`${dir}/file`)).createReadStream().toArray(),
  'a write stream': (fs, dir) => pipeline(['ours'], fs.createWriteStream(`${dir}/file`)),
  mkdir: (fs, dir) => fs.mkdir(`${dir}/new`),
  symlink: (fs, dir) => fs.symlink('file', `${dir}/new`),
  link: (fs, dir) => fs.link(`${dir}/file`, `${dir}/new`),
  rename: (fs, dir) => fs.rename(`${dir}/sub/file`, `${dir}/file`),
  unlink: (fs, dir) => fs.unlink(`${dir}/link`),
  rm: (fs, dir) => fs.rm(`${dir}/sub`, { recursive: true }),
  cp: (fs, dir) => fs.cp(`${dir}/file`, `${dir}/new`),
  chmod: (fs, dir) => fs.chmod(`${dir}/file`, 0o600),
  setXattr: (fs, dir) => fs.setXattr(`${dir}/file`, 'user.a', 'b'),
  getXattrs: (fs, dir) => fs.getXattrs(`${dir}/file`),
  getUsage: (fs, dir) => fs.getUsage(dir),
  statfs: (fs, dir) => fs.statfs(dir)
}
