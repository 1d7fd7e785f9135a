/**
 * Runs a command of `cephwire cephfs` that copies a tree, and prints its time and peak memory as JSON. Usage:
 * `tar.mjs export|import|get|put files|mebibytes SIZE`. The tree has SIZE files of 4 KiB, or one file of SIZE MiB. It is
 * created on first use, on the local disk, as an archive and in CephFS.
 */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs'

const FILES_PER_DIRECTORY = 100
const CEPHFS = ['node', 'node_modules/cephwire/bin/cephwire.cjs', 'cephfs']

const [work = '', kind, size] = process.argv.slice(2)
const tree = `tar-${kind}-${size}`
const output = `output-${process.pid}`
const run = (...[program, ...args]: readonly string[]): unknown => execFileSync(program!, args, { stdio: 'pipe' })

if (!existsSync(tree)) {
  for (let i = 0; i < Number(size); i++) {
    const file = kind === 'files' ? i : 0
    const directory = `${tree}/${Math.floor(file / FILES_PER_DIRECTORY)}`
    mkdirSync(directory, { recursive: true })
    appendFileSync(`${directory}/${file}`, randomBytes(kind === 'files' ? 4096 : 2 ** 20))
  }
  run('tar', '--format=posix', '-cf', `${tree}.tar`, '-C', tree, '.')
  run(...CEPHFS, 'import', `${tree}.tar`, tree)
}

const works: Readonly<Record<string, readonly string[]>> = {
  export: ['export', tree],
  import: ['import', `${tree}.tar`],
  get: ['get', '-r', tree],
  put: ['put', '-r', tree]
}
run('/usr/bin/time', '-o', 'usage', '-f', '%e %M', ...CEPHFS, ...works[work]!, output)
rmSync(output, { recursive: true, force: true })
const [elapsed = 0, kibibytes = 0] = readFileSync('usage', 'utf8').split(' ').map(Number)
console.log(JSON.stringify({ time: elapsed * 1e6, memory: kibibytes / 1024 }))
