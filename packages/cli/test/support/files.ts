import { randomBytes } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

/**
 * Creates a temporary directory for a suite. Returns a function that resolves a file name in it and optionally writes
 * the file.
 */
export function temporaryDirectory(): (name: string, content?: string | Uint8Array) => string {
  const directory = join(tmpdir(), `cephwire-cli-${randomBytes(6).toString('hex')}`)
  // Not at once: mocha runs no `after` hook for a suite that is filtered out.
  before(() => mkdirSync(directory, { mode: 0o700 }))
  after(() => rmSync(directory, { recursive: true, force: true }))
  return (name, content) => {
    const path = join(directory, name)
    if (content !== undefined) writeFileSync(path, content)
    return path
  }
}

/** Returns a path on which a server can listen: that of a Unix socket, or on Windows a pipe that is named after it. */
export const socketPath = (path: string): string =>
  process.platform === 'win32' ? `\\\\.\\pipe\\${path.replace(/[:\\]/g, '-')}` : path
