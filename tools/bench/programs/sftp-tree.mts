/**
 * Uploads small files with `sftp put -rp`, and prints the time for each file as JSON. The time of an upload of one file is
 * subtracted, since it is mostly that of connecting. Usage: `sftp-tree.mjs [FLAG…]`, with flags of the SFTP server.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, writeFileSync } from 'node:fs'

const FILES = 20
const SERVER = 'node node_modules/cephwire/bin/cephwire.cjs cephfs sftp-server'

function sftp(flags: string, commands: string): void {
  execFileSync('sftp', ['-q', '-b', '-', '-D', `${SERVER} ${flags}`], { input: commands })
}

function upload(count: number): number {
  const tree = mkdtempSync('sftp-tree-')
  for (let i = 0; i < count; i++) writeFileSync(`${tree}/${i}`, Buffer.alloc(4096, 1))
  const start = performance.now()
  sftp(process.argv.slice(2).join(' '), `put -rp ${tree} /uploads/${tree}\n`)
  return performance.now() - start
}

sftp('--privileged', '-mkdir /uploads\nchmod 777 /uploads\n')
console.log(JSON.stringify({ time: ((upload(FILES + 1) - upload(1)) / FILES) * 1000 }))
