/** Module hooks that work with both of Node's APIs. Node 20 has only `register()`, which Node 26 deprecates. */
import Module from 'node:module'

/**
 * Registers the `resolve()` and `load()` that the module at `url` exports.
 * @param {string} url
 */
export async function registerModuleHooks(url) {
  // Earlier lines have releases, such as 22.15, in which mocha does not load with registerHooks().
  if (parseInt(process.versions.node) < 26) Module.register(url)
  // @ts-expect-error The declarations are those of Node 20.
  else Module.registerHooks(await import(url))
}

/**
 * Replaces the source in the result of the next `load()` hook, which is a promise under `register()`.
 * @param {ReturnType<Module.LoadHook>} loaded
 * @param {(source: string) => string} change
 * @returns {ReturnType<Module.LoadHook>}
 */
export function mapSource(loaded, change) {
  if (loaded instanceof Promise) return loaded.then(result => mapSource(result, change))
  return { ...loaded, source: change(String(loaded.source)) }
}
