/** Loader hook for mutation tests. Replaces one piece of code in the source file that MUTANT names, in memory only. */
import { mapSource } from '@cephwire/build/typescript/module-hooks.mjs'

const { url: target, from, to } = JSON.parse(process.env.MUTANT ?? '')

/** @type {import('node:module').LoadHook} */
export function load(url, context, next) {
  const loaded = next(url, context)
  return url === target ? mapSource(loaded, source => source.replace(from, () => to)) : loaded
}
