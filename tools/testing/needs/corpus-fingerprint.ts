import { createHash } from 'node:crypto'
import { readdirSync } from 'node:fs'
import { join, relative, sep } from 'node:path'

/** Returns a hash that identifies a selection of ceph-object-corpus by the paths of its objects. */
export function corpusFingerprint(corpus: string): string {
  const paths = readdirSync(corpus, { recursive: true, withFileTypes: true })
    .filter(entry => entry.isFile())
    .map(entry => relative(corpus, join(entry.parentPath, entry.name)))
    .filter(path => path.split(sep).length >= 3)
  return createHash('sha256').update(paths.sort().join('\n')).digest('hex').slice(0, 16)
}
