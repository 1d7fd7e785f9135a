import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describeWithCeph } from '@cephwire/testing/ceph'

/** Declares a suite that runs one of Ceph's tools. */
export function describeWithTool(tool: 'ceph-conf' | 'monmaptool', title: string, body: (run: Run) => void): void {
  describeWithCeph(title, { programs: [tool] }, () => body((args, env) => run(tool, args, env)))
}

export interface ToolResult {
  readonly status: number | null
  readonly stdout: string
  readonly stderr: string
}

export type Run = (args: readonly string[], env?: Readonly<Record<string, string>>) => ToolResult

function run(tool: string, args: readonly string[], env: Readonly<Record<string, string>> = {}): ToolResult {
  const { status, stdout, stderr } = spawnSync(tool, args, { encoding: 'utf8', env: cleanEnv(env), timeout: 8000 })
  return { status, stdout, stderr }
}

function cleanEnv(env: Readonly<Record<string, string>>): Record<string, string> {
  return { PATH: process.env['PATH'] ?? '', HOME: '/home/user', ...env }
}

/** Creates a temporary directory for the suite, and returns a function that resolves file names in it. */
export function temporaryDirectory(): (name: string) => string {
  let directory = ''
  before(() => {
    directory = mkdtempSync(join(tmpdir(), 'cephwire-'))
  })
  after(() => rmSync(directory, { recursive: true, force: true }))
  return name => join(directory, name)
}
