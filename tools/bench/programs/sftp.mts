/**
 * Copies a file with `sftp` through the SFTP server, or with `cephwire cephfs`, and prints the time of the whole command and the
 * peak memory of Cephwire as JSON. Usage: `sftp.mjs sftp|cephfs get|put MIB [REQUEST_KIB]`. The inputs are created on first use.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync, rmSync, statSync } from 'node:fs'

const CEPHFS = 'node node_modules/cephwire/bin/cephwire.cjs cephfs'
const MEASURED = `/usr/bin/time -o usage -f %M ${CEPHFS}`

const [tool, work, mebibytes, requestKiB = '0'] = process.argv.slice(2)
const [input, output] = [`sftp-${mebibytes!}`, 'sftp-output']
const shell = (command: string): string => execFileSync('sh', ['-ec', command], { encoding: 'utf8' })

if (!existsSync(input)) shell(`head -c ${mebibytes!}M /dev/urandom >${input}; ${CEPHFS} put ${input} /; sync`)

const transfer = `${work!} ${input} ${output}`
const requests = requestKiB === '0' ? '' : `-B ${Number(requestKiB) * 1024}`
const start = performance.now()
shell(
  tool === 'sftp'
    ? `echo ${transfer} | sftp -q -b - ${requests} -D '${MEASURED} sftp-server'`
    : `${MEASURED} ${transfer}`
)
const time = (performance.now() - start) * 1000

const { size } =
  work === 'get' ? statSync(output) : (JSON.parse(shell(`${CEPHFS} stat ${output} -f json`)) as { size: number })
if (size !== statSync(input).size) throw new Error(`${tool!} ${work!} has copied ${size} bytes`)
if (work === 'get') rmSync(output)
else shell(`${CEPHFS} rm ${output}`)
console.log(JSON.stringify({ time, memory: Number(readFileSync('usage', 'utf8')) / 1024 }))
