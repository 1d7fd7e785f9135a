/**
 * Runs the published program through a real `ssh -D`: `npm run test:bastion`. Ends with `N passed, N failed`.
 *
 * A real cluster and sshd listen on this host's loopback interface. ssh and cephwire run in a network namespace that has only
 * a loopback interface of its own. The one way out is a Unix socket that leads to sshd, which ssh uses as its ProxyCommand.
 */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createConnection, createServer } from 'node:net'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { releasesUnderTest, startCluster } from '@cephwire/tools/ceph'
import { freePorts } from './ceph/ports.ts'
import { killOnExit } from './ceph/process.ts'
import { root } from './workspace.mjs'

const SSHD = '/usr/sbin/sshd'
const PROXY = 'socks5://127.0.0.1:1080'
const TIMEOUT_MS = 120_000

const isRoot = process.getuid?.() === 0
const unshare = ['unshare', '--net', ...(isRoot ? [] : ['--user', '--map-root-user'])]
const cephwire = [process.execPath, join(root, 'packages/cephwire/bin/cephwire.cjs')]
const baseEnv = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` }

const folder = mkdtempSync(join(tmpdir(), 'cephwire-bastion-'))
const path = name => join(folder, name)
/** Functions that stop what was started, in the order of starting. */
const cleanups = [() => rmSync(folder, { recursive: true })]

/** Runs a program to its end. `code` is null if it could not be started. */
async function run([program, ...args], env = {}) {
  const child = spawn(program, args, {
    env: { ...baseEnv, ...env },
    timeout: TIMEOUT_MS,
    stdio: ['ignore', 'pipe', 'pipe']
  })
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) child[name].setEncoding('utf8').on('data', text => (output[name] += text))
  return once(child, 'close').then(
    ([code]) => ({ code, ...output }),
    error => ({ code: null, stdout: '', stderr: error.message })
  )
}

/** Runs a program that must succeed, and returns its stdout. */
async function must(command, env) {
  const { code, stdout, stderr } = await run(command, env)
  assert.equal(code, 0, `${command.join(' ')}: exit code ${code}: ${stderr}`)
  return stdout
}

/** Starts a server process, and resolves when its stderr matches `ready`. */
function start([program, ...args], ready) {
  const child = spawn(program, args, { env: baseEnv, stdio: ['ignore', 'ignore', 'pipe'] })
  killOnExit(child)
  cleanups.push(() => child.kill())
  return new Promise((resolve, reject) => {
    let log = ''
    const fail = () => reject(new Error(`${program} did not start: ${log}`))
    setTimeout(fail, TIMEOUT_MS).unref()
    child.on('error', reject).on('close', fail)
    child.stderr.setEncoding('utf8').on('data', text => ready.test((log += text)) && resolve(child))
  })
}

async function checkPrerequisites() {
  const needs = {
    'the package openssh-server': ['test', '-x', SSHD],
    'the package openssh-client': ['ssh', '-V'],
    'the package iproute2': ['ip', '-V'],
    'nsenter of util-linux': ['nsenter', '--version'],
    'permission to create a network namespace': [...unshare, 'ip', 'link', 'set', 'lo', 'up']
  }
  for (const [need, command] of Object.entries(needs)) {
    const { code, stderr } = await run(command)
    if (code !== 0) throw new Error(`This test needs ${need}. \`${command.join(' ')}\` failed. ${stderr}`)
  }
}

/** Starts sshd on loopback with keys of its own, and the Unix socket that leads to it. */
async function startBastion() {
  for (const key of ['host-key', 'user-key'])
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', path(key)])
  writeFileSync(path('known-hosts'), `bastion ${readFileSync(path('host-key.pub'), 'utf8')}`)
  // The privilege separation directory, which the init system would create.
  if (isRoot) mkdirSync('/run/sshd', { recursive: true })
  const [port] = await freePorts(1)
  const config = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${path('host-key')}`,
    `AuthorizedKeysFile ${path('user-key.pub')}`,
    'AuthenticationMethods publickey',
    'StrictModes no',
    'PidFile none'
  ]
  writeFileSync(path('sshd_config'), `${config.join('\n')}\n`)
  await start([SSHD, '-D', '-e', '-f', path('sshd_config')], /Server listening/)
  const link = createServer(socket => pipeline(socket, createConnection(port, '127.0.0.1'), socket, () => undefined))
  await once(link.listen(path('link')), 'listening')
  cleanups.push(() => link.close())
}

/** Starts `ssh -D` in a new network namespace. Returns the prefix that runs a command in that namespace. */
async function startSshInNamespace() {
  const link = `process.stdin.pipe(require('node:net').connect(${JSON.stringify(path('link'))})).pipe(process.stdout)`
  writeFileSync(path('link.cjs'), link)
  const config = [
    `User ${userInfo().username}`,
    `IdentityFile ${path('user-key')}`,
    `UserKnownHostsFile ${path('known-hosts')}`,
    `ProxyCommand "${process.execPath}" "${path('link.cjs')}"`,
    'BatchMode yes',
    'ExitOnForwardFailure yes'
  ]
  writeFileSync(path('ssh_config'), `${config.join('\n')}\n`)
  const ssh = ['ssh', '-v', '-F', path('ssh_config'), '-N', '-D', '127.0.0.1:1080', 'bastion']
  const command = [...unshare, 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh', ...ssh]
  const { pid } = await start(command, /Entering interactive session/)
  return ['nsenter', `--target=${pid}`, '--net', ...(isRoot ? [] : ['--user', '--preserve-credentials'])]
}

function testsOf(cluster, inside) {
  const env = { CEPH_CONF: cluster.conf }
  const data = randomBytes(9_000_000)
  writeFileSync(path('data'), data)
  const isolated = [...inside, ...cephwire]
  const status = ['status', '-f', 'json']
  return {
    'outside the namespace, cephwire status reaches the cluster directly': async () => {
      assert.equal(JSON.parse(await must([...cephwire, ...status], env)).fsid, cluster.fsid)
    },
    'inside the namespace, there is no route and cephwire status fails without the proxy': async () => {
      assert.equal(await must([...inside, 'ip', 'route', 'show', 'table', 'all', 'default']), '')
      const { code, stderr } = await run([...isolated, '--connect-timeout', '2', ...status], env)
      assert.equal(code, 1)
      assert.match(stderr, /ECONNREFUSED/)
    },
    'cephwire --proxy status': async () => {
      assert.equal(JSON.parse(await must([...isolated, '--proxy', PROXY, ...status], env)).fsid, cluster.fsid)
    },
    "cephwire rados --proxy put stores what Ceph's rados reads back": async () => {
      await must([...isolated, 'rados', '--proxy', PROXY, '-p', 'data', 'put', 'object', path('data')], env)
      assert.ok(data.equals((await cluster.rados(['-p', 'data', 'get', 'object', '-'])).stdout))
    },
    "cephwire rbd export with ALL_PROXY reads what Ceph's rbd imported": async () => {
      await cluster.rbd(['import', '-', 'data/image'], { input: data })
      await must([...isolated, 'rbd', 'export', 'data/image', path('exported')], { ...env, ALL_PROXY: PROXY })
      assert.ok(data.equals(readFileSync(path('exported'))))
    },
    'cephwire doctor reports a port that the bastion cannot reach': async () => {
      const { stdout } = await run([...isolated, '--proxy', PROXY, '-m', 'v2:127.0.0.1:1', 'doctor'], env)
      assert.match(stdout, /Start with monitor \(proxy-unreachable\)/)
    }
  }
}

let [passed, failed] = [0, 0]
try {
  await checkPrerequisites()
  await startBastion()
  const inside = await startSshInNamespace()
  const cluster = await startCluster({ release: releasesUnderTest()[0], monitors: 1, osds: 1 })
  cleanups.push(() => cluster.stop())
  await cluster.ceph(['osd', 'pool', 'create', 'data', '4'])
  for (const [title, test] of Object.entries(testsOf(cluster, inside))) {
    try {
      await test()
      console.log(`ok: ${title}`)
      passed++
    } catch (error) {
      console.log(`FAILED: ${title}\n${error.message}`)
      failed++
    }
  }
} catch (error) {
  console.log(`FAILED: ${error.message}`)
  failed++
} finally {
  for (const cleanup of cleanups.reverse()) await cleanup()
}
console.log(`${passed} passed, ${failed} failed`)
process.exitCode = failed > 0 ? 1 : 0
