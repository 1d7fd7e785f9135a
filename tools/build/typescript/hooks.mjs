import { existsSync } from 'node:fs'
import { strip } from './strip.mjs'

const SOURCE = /\.m?ts$/

/** URLs of bundled entry points, by specifier. The test runner sets them for all packages but the one under test. */
const bundles = new Map(Object.entries(JSON.parse(process.env.CEPHWIRE_BUNDLES || '{}')))

/**
 * Resolves the `.js` specifiers in TypeScript sources to the `.ts` files.
 * @type {import('node:module').ResolveHookSync}
 */
export function resolve(specifier, context, next) {
  if (bundles.has(specifier)) return { url: bundles.get(specifier), format: 'module', shortCircuit: true }
  if (/^\.{1,2}\/.*\.m?js$/.test(specifier) && SOURCE.test(context.parentURL ?? '')) {
    const source = new URL(specifier.replace(/js$/, 'ts'), context.parentURL)
    if (existsSync(source)) return { url: source.href, format: 'module', shortCircuit: true }
  }
  return next(specifier, context)
}

/** @type {import('node:module').LoadHookSync} */
export function load(url, context, next) {
  if (!SOURCE.test(url)) return next(url, context)
  const loaded = next(url, { ...context, format: 'module' })
  return { ...loaded, source: `${strip(String(loaded.source), url)}\n//# sourceURL=${url}` }
}
