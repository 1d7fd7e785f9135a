import { readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'

export const root = join(import.meta.dirname, '../..')

/** Returns the entry points of the published libraries: the import specifier, the package folder, the source and the built types. */
export function entryPoints() {
  return readdirSync(join(root, 'packages')).flatMap(directory => {
    const folder = join(root, 'packages', directory)
    const { name, private: unpublished, exports } = JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'))
    if (unpublished) return []
    return Object.entries(exports)
      .filter(([, entry]) => entry['@cephwire/source'] !== undefined)
      .map(([path, entry]) => ({
        name: join(name, path),
        folder,
        source: join(folder, entry['@cephwire/source']),
        types: join(folder, entry.types)
      }))
  })
}

/** Returns whether an entry point is public. One with `internal` in its path is for this project's own packages, and is not on the site. */
export const isPublic = ({ name }) => !name.split('/').includes('internal')
