/*
  Archives that GNU tar and bsdtar create from random trees, in each of their formats and modes
*/
import { execFileSync, spawnSync } from 'node:child_process'
import * as fs from 'node:fs'
import { dirname } from 'node:path'
import type { Random } from '@cephwire/testing/random'

/** Scripts that create the archive `$A` of the current directory. */
export const CREATORS: readonly string[] = [
  // In these formats GNU tar would write a hard link whose target is cut off.
  ...['v7', 'ustar'].map(format => `tar -cf $A --format=${format} --hard-dereference .`),
  ...['oldgnu', 'gnu', 'posix'].map(format => `tar -cf $A --format=${format} .`),
  ...['oldgnu', 'gnu'].map(format => `tar -cf $A --format=${format} --sparse .`),
  ...['0.0', '0.1', '1.0'].map(version => `tar -cf $A --format=posix --sparse --sparse-version=${version} .`),
  ...['gnu', 'posix'].flatMap(format => [
    `tar -cf $A --format=${format} --incremental .`,
    `tar -cf $A --format=${format} --listed-incremental=$A.snar .; rm $A.snar`,
    `tar -cf $A --format=${format} --label=monday .`,
    `tar -cf $A --format=${format} --owner=:4000000000 --group=:3000000 --mtime=@4000000000 .`,
    `tar -cf $A --format=${format} .; tar -rf $A ./special; tar -uf $A .`,
    `tar -cf $A --format=${format} ./special; tar -cf $A.2 --format=${format} .; tar -Af $A $A.2; rm $A.2`
  ]),
  // In the pax format, GNU tar 1.34 damages the archive.
  'tar -cf $A --format=gnu .; tar --delete -f $A ./special/fifo',
  'tar -cf $A --blocking-factor=1 --hard-dereference *',
  'tar -cf $A --blocking-factor=2048 --multi-volume .',
  'find . ! -type d | tar -cf $A -T -',
  'find . -depth | tar -cf $A --no-recursion -T -',
  'tar -cf $A --format=posix --acls --xattrs --selinux --pax-option=comment=all,uname:=nobody- .',
  ...['v7', 'ustar', 'gnutar', 'pax', 'paxr'].map(format => `bsdtar -cf $A --format=${format} .`),
  'bsdtar -cf $A --format=pax --options=hdrcharset=BINARY,xattrheader=LIBARCHIVE .',
  'bsdtar -cf $A -b 1 ./special; bsdtar -rf $A .; bsdtar -uf $A .',
  'tar -cf $A.2 .; bsdtar -cf $A @$A.2; rm $A.2'
]

/** Returns the archive that a script creates. The older formats leave out what they cannot store, with an error. */
export function createArchive(script: string, tree: string): Buffer {
  const A = `${tree}.tar`
  const { status, stderr } = spawnSync('sh', ['-ec', script], { cwd: tree, env: { ...process.env, A, LC_ALL: 'C' } })
  if (status !== 0 && !/v7|ustar/.test(script)) throw new Error(`${script}: ${stderr.toString()}`)
  const archive = fs.readFileSync(A)
  fs.rmSync(A)
  return archive
}

/** Creates a file, a directory, and both kinds of links with a path or a target of each length, and some special entries. */
export function createTree(tree: string, random: Random, lengths: readonly number[]): void {
  const letters = (length: number, from: string): string =>
    Array.from({ length }, () => from[random.below(from.length)]).join('')
  /** Returns a new path of that many bytes, whose directories exist. Many have a slash where a field of the header ends. */
  const pathOf = (length: number): string => {
    for (;;) {
      const slashes = [97, 99, 100, 153, 155, 200, random.below(length)].filter(
        at => at === 200 || random.below(3) === 0
      )
      const text = Array.from(letters(length, 'abcdefghijklmnopqrstuvwxyz_ABC'))
      for (const at of slashes)
        if (at > 0 && at < length - 1 && ![text[at - 1], text[at + 1]].includes('/')) text[at] = '/'
      const path = text.join('')
      if (fs.lstatSync(`${tree}/${path.split('/')[0]!}`, { throwIfNoEntry: false }) !== undefined) continue
      fs.mkdirSync(dirname(`${tree}/${path}`), { recursive: true })
      return `${tree}/${path}`
    }
  }
  for (const length of lengths) {
    const file = pathOf(length)
    fs.writeFileSync(file, random.bytes(random.below(1200)), { mode: 0o600 | random.below(0o200) })
    fs.utimesSync(file, 0, random.below(2 ** 31))
    fs.linkSync(file, pathOf(length))
    fs.mkdirSync(pathOf(length), 0o700 | random.below(0o100))
    fs.symlinkSync(letters(length, 'abc./'), pathOf(length))
  }
  const special = `${tree}/special`
  fs.mkdirSync(special, { recursive: true })
  fs.writeFileSync(`${special}/é and\\ = %`, Buffer.alloc(5000))
  fs.writeFileSync(Buffer.from(`${special}/not-utf8-\xff`, 'latin1'), '')
  const sparse = fs.openSync(`${special}/${'sparse'.repeat(20)}`, 'w')
  for (let i = 0; i < 6; i++) fs.writeSync(sparse, 'data', i * 12_288 + 5000)
  fs.ftruncateSync(sparse, 90_000)
  fs.closeSync(sparse)
  execFileSync('mkfifo', [`${special}/fifo`])
}
