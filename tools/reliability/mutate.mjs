import { register } from 'node:module'
import { isMainThread } from 'node:worker_threads'

/*
  Loader hook for mutation tests. Replaces one piece of code in the source file that MUTANT names, in memory only.
*/
const { url: target, from, to } = JSON.parse(process.env.MUTANT)

if (isMainThread) register(import.meta.url)

export async function load(url, context, nextLoad) {
  const loaded = await nextLoad(url, context)
  return url === target ? { ...loaded, source: loaded.source.toString().replace(from, () => to) } : loaded
}
