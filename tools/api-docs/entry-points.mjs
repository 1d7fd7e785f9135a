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

/** Entry points that exist for this project's own packages. They are outside the promise of 1.0, and not in the API reference. */
const OWN =
  /^@cephwire\/(internal|maps\/(monmap|pool-stat)|messenger\/(frames|recorded)|messages\/(mds|osd-ops)|rados\/layout)(\/|$)/

export const isPromised = ({ name }) => !OWN.test(name)
