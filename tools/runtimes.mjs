/**
 * Connects in other runtimes and in other test runners, with the packages as they are published: without a ceph.conf, and
 * beside that of another cluster. `npm run test:runtimes`; needs npm's registry. Ends with `N passed, N failed`.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { startCluster } from '@cephwire/tools/ceph'
import { root } from './workspace.mjs'

const PACKAGES = ['codec', 'internal', 'messenger', 'auth', 'messages', 'maps', 'commands', 'mon-client', 'rados']
const PROGRAMS = ['jest@30', 'vitest@4', 'bun@1', 'deno@2']

/** The same in all of them; `expected` and `options` come from outside. */
const body = `
  const options = JSON.parse(process.env.OPTIONS)
  const mon = await connect(options)
  const answer = await mon.command({ prefix: 'fsid', format: 'json' })
  const { fsid } = answer.json()
  for await (const { map } of mon.watch.osdmap()) {
    if (map.fsid !== fsid) throw new Error('An osdmap of ' + map.fsid)
    break
  }
  await mon.close()
  const refused = await connect({ ...options, key: process.env.WRONG_KEY }).catch(error => error)
  if (refused.code !== 'EACCES') throw refused
  if (fsid !== process.env.FSID) throw new Error('This is cluster ' + fsid)
`
const load = `import { connect } from '@cephwire/mon-client'\n`
const files = {
  'program.mjs': `${load}${body}`,
  'jest.test.mjs': `${load}test('connects', async () => {${body}})\n`,
  'vitest.spec.mjs': `${load}import { test } from 'vitest'\ntest('connects', async () => {${body}})\n`,
  'package.json': '{ "private": true, "type": "module", "jest": { "transform": {} } }\n'
}
const bin = name => `node_modules/.bin/${name}`
const runtimes = {
  Node: [process.execPath, 'program.mjs'],
  Jest: [
    process.execPath,
    '--experimental-vm-modules',
    'node_modules/jest/bin/jest.js',
    '--testMatch',
    '**/jest.test.mjs'
  ],
  Vitest: [bin('vitest'), 'run', 'vitest.spec.mjs'],
  Bun: [bin('bun'), 'program.mjs'],
  Deno: [bin('deno'), 'run', '--allow-all', '--node-modules-dir=manual', 'program.mjs']
}

function run([program, ...args], cwd, env = {}) {
  const ended = spawnSync(program, args, { cwd, encoding: 'utf8', env: { ...process.env, ...env }, timeout: 120_000 })
  return { ok: ended.status === 0, output: `${ended.stdout}${ended.stderr}${ended.error ?? ''}` }
}

function must(command, cwd) {
  const { ok, output } = run(command, cwd)
  if (!ok) throw new Error(`${command.join(' ')}: ${output}`)
}

const folder = mkdtempSync(join(tmpdir(), 'cephwire-runtimes-'))
const tarballs = join(folder, 'tarballs')
const clusters = []
const failed = []
let passed = 0
try {
  mkdirSync(tarballs)
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text)
  for (const name of PACKAGES) must(['npm', 'pack', '--pack-destination', tarballs], join(root, 'packages', name))
  const packed = readdirSync(tarballs).map(name => join(tarballs, name))
  must(['npm', 'install', '--no-audit', '--no-fund', '--foreground-scripts', ...packed, ...PROGRAMS], folder)
  while (clusters.length < 2) clusters.push(await startCluster({ monitors: 1 }))
  const [{ fsid, monHost, adminKey }, another] = clusters
  const env = { FSID: fsid, WRONG_KEY: another.adminKey, OPTIONS: JSON.stringify({ monHost, key: adminKey }) }
  const situations = { 'without a ceph.conf': {}, "beside another cluster's ceph.conf": { CEPH_CONF: another.conf } }
  for (const [runtime, command] of Object.entries(runtimes)) {
    for (const [situation, more] of Object.entries(situations)) {
      const { ok, output } = run(command, folder, { ...env, ...more })
      console.log(`${ok ? 'ok' : 'FAILED'}: ${runtime} connects ${situation}`)
      if (ok) passed++
      else failed.push(output)
    }
  }
} finally {
  for (const cluster of clusters) await cluster.stop()
  rmSync(folder, { recursive: true })
}
for (const output of failed) console.log(output)
console.log(`${passed} passed, ${failed.length} failed`)
process.exitCode = failed.length > 0 ? 1 : 0
