/*
  Names in a directory that ignores case or Unicode normalization            doc/cephfs/charmap.rst

  The MDS compares bytes. Clients normalize and fold each name, and keep the user's spelling as the alternate name of the entry.
*/
import type { InodeStat } from '@cephwire/messages/internal/mds'

/** Returns whether some charmap would change a name or a path. */
export const isMappable = (name: string): boolean => /[A-Z\u0080-\uffff]/.test(name)

/** Applies Unicode's full case folding to a code point. It differs from the case mappings only for Cherokee and the dotless i. */
function foldCase(char: string): string {
  const upper = char.toLowerCase().toUpperCase()
  return char === 'ı' ? char : /\p{Script=Cherokee}/u.test(char) ? upper : upper.toLowerCase()
}

/** Returns the name under which the MDS stores an entry of a directory. */
export function storedName({ charmap }: InodeStat, name: string): string {
  if (charmap === undefined || !/^nfk?[cd]$/.test(charmap.normalization)) return name
  const normalized = name.normalize(charmap.normalization.toUpperCase())
  return charmap.casesensitive ? normalized : Array.from(normalized, foldCase).join('')
}
