import { basename } from 'node:path'
import type { Metafile } from 'esbuild'

/** Output file of esbuild, with modules that are always loaded together. */
export interface Chunk {
  /** `decode-ZN4BZWNW.js` */
  readonly name: string
  /** Entry module or dynamically imported module of the chunk; undefined for a shared chunk. */
  readonly entry: string | undefined
  /** Modules in the chunk. */
  readonly modules: readonly string[]
  /** Names of the statically imported chunks. */
  readonly imports: readonly string[]
}

export function chunksOf({ outputs }: Metafile): ReadonlyMap<string, Chunk> {
  const chunks = Object.entries(outputs).map(([path, { entryPoint, imports, inputs }]) => {
    const loaded = imports.filter(({ kind, external }) => kind === 'import-statement' && external !== true)
    return {
      name: basename(path),
      entry: entryPoint,
      modules: Object.keys(inputs),
      imports: loaded.map(({ path }) => basename(path))
    }
  })
  return new Map(chunks.map(chunk => [chunk.name, chunk]))
}

/** Returns the chunks of `entries` and their transitive imports. */
export function closure(chunks: ReadonlyMap<string, Chunk>, entries: readonly string[]): ReadonlySet<Chunk> {
  const found = new Set<Chunk>()
  const visit = (chunk: Chunk): void => {
    if (found.has(chunk)) return
    found.add(chunk)
    for (const name of chunk.imports) visit(chunks.get(name)!)
  }
  for (const entry of entries) {
    const chunk = [...chunks.values()].find(chunk => chunk.entry === entry)
    if (chunk === undefined) throw new Error(`${entry} is not loaded by import()`)
    visit(chunk)
  }
  return found
}
