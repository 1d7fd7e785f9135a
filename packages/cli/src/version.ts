import { readFileSync } from 'node:fs'

/** Returns the version of cephwire from its package.json. The single executable has no such file, and sets a global instead. */
export function version(): string {
  const builtIn = (globalThis as Record<symbol, string | undefined>)[Symbol.for('cephwire.version')]
  if (builtIn !== undefined) return builtIn
  const text = readFileSync(new URL('../package.json', import.meta.url), 'utf8')
  return (JSON.parse(text) as { readonly version: string }).version
}
