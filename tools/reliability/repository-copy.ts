import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync } from 'node:fs'
import { devNull, tmpdir } from 'node:os'
import { basename, join } from 'node:path'

export const root = join(import.meta.dirname, '../..')
const left = new Set(['node_modules', 'dist', 'out-tsc', 'coverage', '.nx', '.git', '.corpus'])

export interface Outcome {
  readonly code: number | null
  readonly output: string
}

/**
 * Copies the working tree. Its node_modules links to the copied workspace packages and to the original third-party
 * ones.
 */
export function copyRepository(): string {
  const copy = mkdtempSync(join(tmpdir(), 'cephwire-copy-'))
  cpSync(root, copy, { recursive: true, filter: path => !left.has(basename(path)) })
  const modules = join(copy, 'node_modules')
  mkdirSync(join(modules, '@cephwire'), { recursive: true })
  for (const name of readdirSync(join(root, 'node_modules'))) {
    if (name !== '@cephwire') symlinkSync(join(root, 'node_modules', name), join(modules, name))
  }
  for (const name of readdirSync(join(copy, 'packages'))) {
    symlinkSync(join(copy, 'packages', name), join(modules, '@cephwire', name))
  }
  symlinkSync(join(copy, 'tools'), join(modules, '@cephwire', 'tools'))
  for (const name of ['build', 'testing']) symlinkSync(join(copy, 'tools', name), join(modules, '@cephwire', name))
  return copy
}

/**
 * Returns the environment without the variables by which an outer nx, npm or git would point at the original
 * repository.
 */
function environment(): NodeJS.ProcessEnv {
  const own = Object.entries(process.env).filter(([name]) => !/^(NX_|npm_|GIT_|INIT_CWD$|FORCE_COLOR$)/.test(name))
  return {
    ...Object.fromEntries(own),
    NX_DAEMON: 'false',
    NX_TUI: 'false',
    // Isolating each plugin in a process would take three times as long as the rest of the command.
    NX_ISOLATE_PLUGINS: 'false',
    NO_COLOR: '1',
    GIT_CONFIG_GLOBAL: devNull,
    GIT_CONFIG_NOSYSTEM: '1',
    GIT_AUTHOR_NAME: 'Test',
    GIT_AUTHOR_EMAIL: 'test@localhost',
    GIT_COMMITTER_NAME: 'Test',
    GIT_COMMITTER_EMAIL: 'test@localhost'
  }
}

/** Runs a program to completion. Resolves even if it fails. */
export async function run(cwd: string, program: string, ...args: readonly string[]): Promise<Outcome> {
  const child = spawn(program, args, { cwd, env: environment(), stdio: ['ignore', 'pipe', 'pipe'] })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (chunk: Buffer) => (output += chunk.toString()))
  const [code] = (await once(child, 'close')) as [number | null]
  return { code, output }
}

/** Runs a program and resolves to its output. Rejects if it fails. */
export async function succeed(cwd: string, program: string, ...args: readonly string[]): Promise<string> {
  const { code, output } = await run(cwd, program, ...args)
  if (code !== 0) throw new Error(`${program} ${args.join(' ')} in ${cwd} ended with ${code}:\n${output}`)
  return output
}

/** Path of the nx executable. */
export const nx = join(root, 'node_modules/nx/dist/bin/nx.js')
