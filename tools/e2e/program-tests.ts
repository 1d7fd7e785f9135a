/*
  The harness of the runs that test the published program with other real programs, such as ssh and sshfs
*/
import '../runner/environment.ts'
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '@cephwire/testing/ceph/ports'
import { killOnExit } from '@cephwire/testing/ceph/process'
import { hasProgram } from '@cephwire/testing/needs/optional'
import type { ChildProcess } from 'node:child_process'

const TIMEOUT_MS = 120_000

export const isRoot = process.getuid?.() === 0
const baseEnv = { PATH: `${process.env.PATH}:/usr/sbin:/sbin` }
/** Path of sshd, which refuses to be started by its name alone. */
export const SSHD = join(baseEnv.PATH.split(':').find(dir => hasProgram('sshd', [dir])) ?? '/usr/sbin', 'sshd')

/** The servers, clusters and files of this run. `runTests()` disposes of them after the last test. */
export const cleanup = new AsyncDisposableStack()
const folder = cleanup.use(mkdtempDisposableSync(join(tmpdir(), 'cephwire-programs-'))).path
/** Returns a path in the temporary directory of this run. */
export const path = (name: string): string => join(folder, name)

/** Runs a program to its end. `code` is null if it could not be started, or was killed at the timeout. */
export async function run(
  [program = '', ...args]: string[],
  env = {},
  timeout = TIMEOUT_MS
): Promise<{ stdout: string; stderr: string; code: number | null }> {
  const child = spawn(program, args, {
    env: { ...baseEnv, ...env },
    timeout,
    stdio: ['ignore', 'pipe', 'pipe']
  })
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr'] as const)
    child[name].setEncoding('utf8').on('data', (text: string) => (output[name] += text))
  return once(child, 'close').then(
    ([code]) => ({ code: code as number | null, ...output }),
    (error: unknown) => ({ code: null, stdout: '', stderr: (error as Error).message })
  )
}

/** Runs a program that must succeed, and returns its stdout. */
export async function must(command: string[], env?: NodeJS.ProcessEnv, timeout?: number): Promise<string> {
  const { code, stdout, stderr } = await run(command, env, timeout)
  assert.equal(code, 0, `${command.join(' ')}: exit code ${code}: ${stderr}${stdout}`)
  return stdout
}

/** Starts a server process, and resolves when its stderr matches `ready`. */
export function start([program = '', ...args]: string[], ready: RegExp): Promise<ChildProcess> {
  const child = spawn(program, args, { env: baseEnv, stdio: ['ignore', 'ignore', 'pipe'] })
  killOnExit(cleanup.use(child))
  return new Promise((resolve, reject) => {
    let log = ''
    const fail = () => reject(new Error(`${program} did not start: ${log}`))
    setTimeout(fail, TIMEOUT_MS).unref()
    child.on('error', reject).on('close', fail)
    child.stderr.setEncoding('utf8').on('data', (text: string) => ready.test((log += text)) && resolve(child))
  })
}

/**
 * Starts sshd on loopback, and returns its port. The file `user-key` logs in, and `known-hosts` has the host key as `test`.
 * @param settings further lines of sshd_config
 */
export async function startSshd(...settings: string[]): Promise<number> {
  for (const key of ['host-key', 'user-key'])
    await must(['ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', path(key)])
  writeFileSync(path('known-hosts'), `test ${readFileSync(path('host-key.pub'), 'utf8')}`)
  // The privilege separation directory, which the init system would create.
  if (isRoot) mkdirSync('/run/sshd', { recursive: true })
  const [port = 0] = await freePorts(1)
  const config = [
    `ListenAddress 127.0.0.1:${port}`,
    `HostKey ${path('host-key')}`,
    `AuthorizedKeysFile ${path('user-key.pub')}`,
    'AuthenticationMethods publickey',
    'StrictModes no',
    'PidFile none',
    ...settings
  ]
  writeFileSync(path('sshd_config'), `${config.join('\n')}\n`)
  await start([SSHD, '-D', '-e', '-f', path('sshd_config')], /Server listening/)
  return port
}

/**
 * Runs tests in turn, prints `N passed, N failed`, and cleans up.
 * @param needs for each prerequisite, a command that succeeds if it is met
 * @param prepare resolves to the tests by title
 */
export async function runTests(
  needs: Record<string, string[]>,
  prepare: () => Promise<Record<string, () => Promise<unknown>>>
): Promise<void> {
  let [passed, failed] = [0, 0]
  try {
    for (const [need, command] of Object.entries(needs)) {
      const { code, stderr } = await run(command)
      if (code !== 0) throw new Error(`This test needs ${need}. \`${command.join(' ')}\` failed. ${stderr}`)
    }
    for (const [title, test] of Object.entries(await prepare())) {
      try {
        await test()
        console.log(`ok: ${title}`)
        passed++
      } catch (error) {
        console.log(`FAILED: ${title}\n${String(error)}`)
        failed++
      }
    }
  } catch (error) {
    console.log(`FAILED: ${String(error)}`)
    failed++
  }
  await cleanup.disposeAsync()
  console.log(`${passed} passed, ${failed} failed`)
  process.exitCode = failed > 0 ? 1 : 0
}
