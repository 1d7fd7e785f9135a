/**
 * `npm run test:runtimes`: connects from other runtimes and test runners with the packed packages, both without a
 * ceph.conf and with the ceph.conf of another cluster. Node, Bun and Deno also store an object, an image and a file.
 * Needs the npm registry. Arguments select runtimes by name. Ends
 * with `N passed, N failed`.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { startCluster } from '@cephwire/testing/ceph'
import { buildSync } from 'esbuild'
import { root } from '@cephwire/build/workspace'
import { cleanup, must, path, runTests } from './program-tests.ts'
import type { BuildOptions } from 'esbuild'

const PACKAGES = [
  'codec',
  'internal',
  'messenger',
  'auth',
  'messages',
  'maps',
  'commands',
  'mon-client',
  'rados',
  'rbd',
  'fs'
]
const PROGRAMS = { Jest: 'jest@30', Vitest: 'vitest@5', Bun: 'bun@1', Deno: 'deno@2', workerd: 'workerd@1' }
const names = process.argv.slice(2).map(name => name.toLowerCase())
const isSelected = (name: string) => names.length === 0 || names.includes(name.toLowerCase())

/** Test body that every runtime executes. Its inputs come from the environment. */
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
/** Program that stores data with a long run of zeros in an object, an image and a file, and reads it back. */
const storage = `
import { Buffer } from 'node:buffer'
import { writeFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { connect as connectFs } from '@cephwire/fs'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'

const options = JSON.parse(process.env.OPTIONS)
const name = process.env.RUNTIME
const data = Buffer.alloc(5_000_000).fill(name, 500_000)
const check = async (what, stream) => {
  if (!data.equals(await buffer(stream))) throw new Error(what + ' differs')
}
const rados = await connect(options)
const pool = await rados.openPool('data')
await pool.writeFull(name, data)
await check('The object', pool.createReadStream(name))
writeFileSync('disk', data)
await check('The image', (await new Rbd(rados).import('data/' + name, 'disk')).createReadStream())
await rados.close()
const fs = await connectFs(options)
await pipeline([data], fs.createWriteStream(name))
await fs.cp(name, name + '.copy')
await check('The file', fs.createReadStream(name + '.copy'))
await fs.close()
`
const guide = readFileSync(join(root, 'docs/bastion.md'), 'utf8')
/** Tests of `workerd test`, one for each export. Objects of several MiB take the paths that reuse memory. */
const worker = `${load}
import { connect as connectSocket } from 'cloudflare:sockets'
import { connect as connectRados } from '@cephwire/rados'
import recipe from './recipe.mjs'

const tests = dialOptions => ({
  async test() {
    ${body.replace('JSON.parse(process.env.OPTIONS)', '{ ...JSON.parse(process.env.OPTIONS), ...dialOptions }')}
    for (const msMode of ['secure', 'crc', 'legacy']) {
      const rados = await connectRados({ ...options, msMode })
      const pool = await rados.openPool('data')
      const data = Buffer.alloc(3_000_000, msMode + '!')
      await pool.writeFull('object', data)
      if (!data.equals(await pool.read('object'))) throw new Error('The object differs in mode ' + msMode)
      await rados.close()
    }
  }
})
export const defaultDial = tests({})
export const socketsDial = tests({ dial: ({ host, port }) => connectSocket({ hostname: host, port }) })
export const documented = {
  async test() {
    const { monHost } = JSON.parse(process.env.OPTIONS)
    const env = { MON_HOST: monHost, CEPH_NAME: 'client.watcher', CEPH_KEY: process.env.WATCHER_KEY }
    const failure = await recipe.fetch(undefined, { ...env, MON_HOST: 'v2:127.0.0.1:1' }).catch(error => error)
    if (!(failure instanceof Error)) throw new Error('The request has succeeded without a monitor')
    const response = await recipe.fetch(undefined, env)
    if (!(await response.text()).startsWith('HEALTH_')) throw new Error('The response has no health status')
  }
}
`
const workerdConfig = `using Workerd = import "/workerd/workerd.capnp";
const config :Workerd.Config = (services = [
  (name = "main", worker = (
    modules = [(name = "worker", esModule = embed "worker.bundle.mjs")],
    compatibilityDate = "2025-09-15",
    compatibilityFlags = ["nodejs_compat"],
    bindings = [${['OPTIONS', 'FSID', 'WRONG_KEY', 'WATCHER_KEY'].map(name => `(name = "${name}", fromEnvironment = "${name}")`).join(', ')}]
  )),
  (name = "internet", network = (allow = ["local"]))
]);
`
const workerdTests = {
  'with the default dial': 'defaultDial',
  'over cloudflare:sockets': 'socketsDial',
  'as in docs/bastion.md, with a read-only key and after an outage': 'documented'
}
/** @param runner name of the object that controls the fake timers */
const testsWith = (runner: string) => `test('connects', async () => {${body}})
test('connects under fake timers', async () => {
  ${runner}.useFakeTimers()${body}})
`
const files = {
  'worker.mjs': worker,
  'recipe.mjs': /^```js\n(.*?)^```$/ms.exec(guide)?.[1] ?? '',
  'workerd.capnp': workerdConfig,
  'program.mjs': `${load}${body}`,
  'storage.mjs': storage,
  'jest.test.mjs': `${load}import { jest } from '@jest/globals'\n${testsWith('jest')}`,
  'vitest.spec.mjs': `${load}import { test, vi } from 'vitest'\n${testsWith('vi')}`,
  'package.json': '{ "private": true, "type": "module", "jest": { "transform": {} } }\n'
}
/** The runtimes are several hundred MB, which npm may have to download and unpack on a busy machine. */
const INSTALL_TIMEOUT_MS = 600_000
const bin = (name: string) => `node_modules/.bin/${name}`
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

const unknown = names.find(name => ![...Object.keys(runtimes), 'workerd'].some(known => known.toLowerCase() === name))
if (unknown !== undefined) throw new Error(`Unknown runtime: ${unknown}`)

await runTests({}, async () => {
  process.chdir(path(''))
  for (const [name, text] of Object.entries(files)) writeFileSync(name, text)
  const directories = PACKAGES.map(name => join(root, 'packages', name))
  const packed = await must(['npm', 'pack', '--silent', '--ignore-scripts', ...directories], process.env)
  const programs = Object.entries(PROGRAMS).flatMap(([name, program]) => (isSelected(name) ? program : []))
  const install = ['npm', 'install', '--no-audit', '--no-fund', '--foreground-scripts']
  await must([...install, ...packed.trim().split('\n').map(path), ...programs], process.env, INSTALL_TIMEOUT_MS)
  const cluster = cleanup.use(await startCluster({ monitors: 1, osds: 1, mds: 1 }))
  await cluster.createFileSystem('files')
  await cluster.ceph(['osd', 'pool', 'create', 'data', '1'])
  const another = cleanup.use(await startCluster({ monitors: 1 }))
  const { fsid, monHost, adminKey } = cluster
  const env = { FSID: fsid, WRONG_KEY: another.adminKey, OPTIONS: JSON.stringify({ monHost, key: adminKey }) }
  const test = (command: string[], more: object) => () => must(command, { ...process.env, ...env, ...more })
  const tests: Record<string, () => Promise<unknown>> = {}
  for (const [runtime, command] of Object.entries(runtimes).filter(([name]) => isSelected(name))) {
    tests[`${runtime} connects without a ceph.conf`] = test(command, { CEPH_CONF: undefined })
    tests[`${runtime} connects beside another cluster's ceph.conf`] = test(command, { CEPH_CONF: another.conf })
    if (command.at(-1) !== 'program.mjs') continue
    tests[`${runtime} stores an object, an image and a file`] = test(command.with(-1, 'storage.mjs'), {
      RUNTIME: runtime
    })
  }
  if (!isSelected('workerd')) return tests
  const { key } = await cluster.ask("auth get-or-create-key client.watcher mon 'allow r'")
  const bundle: BuildOptions = { bundle: true, format: 'esm', platform: 'node', external: ['cloudflare:sockets'] }
  buildSync({ ...bundle, absWorkingDir: path(''), entryPoints: ['worker.mjs'], outfile: 'worker.bundle.mjs' })
  for (const [title, name] of Object.entries(workerdTests)) {
    const command = [bin('workerd'), 'test', 'workerd.capnp', `main:${name}`]
    tests[`workerd connects ${title}`] = test(command, { WATCHER_KEY: key })
  }
  return tests
})
