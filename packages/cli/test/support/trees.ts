import { lstatSync, mkdirSync, readFileSync, readdirSync, readlinkSync, symlinkSync, writeFileSync } from 'node:fs'
import { join, sep } from 'node:path'

/** A directory tree. A string is the content of a file, or a symbolic link if it begins with `-> `. */
export interface Tree {
  readonly [name: string]: string | Tree
}

export function writeTree(directory: string, tree: Tree): void {
  mkdirSync(directory, { recursive: true })
  for (const [name, value] of Object.entries(tree)) {
    const path = join(directory, name)
    if (typeof value !== 'string') writeTree(path, value)
    else if (value.startsWith('-> ')) symlinkSync(value.slice(3), path)
    else writeFileSync(path, value)
  }
}

export function readTree(directory: string): Tree {
  const valueOf = (path: string): string | Tree => {
    const stats = lstatSync(path)
    if (stats.isSymbolicLink()) return `-> ${readlinkSync(path).replaceAll(sep, '/')}`
    return stats.isDirectory() ? readTree(path) : readFileSync(path, 'utf8')
  }
  return Object.fromEntries(readdirSync(directory).map(name => [name, valueOf(join(directory, name))]))
}
