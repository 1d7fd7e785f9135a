import { basename } from 'node:path'
import type { Metafile } from 'esbuild'

/** A file that esbuild makes of modules which are always needed together. */
export interface Chunk {
  /** `decode-ZN4BZWNW.js` */
  readonly name: string
  /** The module that is imported dynamically, or the program's first; undefined for what several share. */
  readonly entry: string | undefined
  /** Those whose code it has. */
  readonly modules: readonly string[]
  /** Chunks that are loaded with it, by name. */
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

/** The chunks of entries and all that is loaded with them. */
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
