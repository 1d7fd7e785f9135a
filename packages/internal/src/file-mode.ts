/** The first letter of `ls -l`, indexed by the bits S_IFMT of a mode. */
const TYPE_LETTERS = '?pc?d?b?-?l?s???'

/** Formats a mode like `ls -l`: `drwxr-sr-x`. */
export function formatMode(mode: number): string {
  const triple = (shift: number, specialBit: number, letter: string): string => {
    const [read, write, execute] = [4, 2, 1].map(bit => ((mode >> shift) & bit) !== 0) as [boolean, boolean, boolean]
    const [withExecute, without] = (mode & specialBit) === 0 ? ['x', '-'] : [letter, letter.toUpperCase()]
    return `${read ? 'r' : '-'}${write ? 'w' : '-'}${execute ? withExecute : without}`
  }
  return TYPE_LETTERS[(mode >> 12) & 15]! + triple(6, 0o4000, 's') + triple(3, 0o2000, 's') + triple(0, 0o1000, 't')
}
