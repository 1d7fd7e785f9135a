/** Matches an escape, a quote, the seam of two arrays, or a number that is not finite, as C++ prints it. */
const TOKENS = /\\.|"|\]\s*\[|(?<=[\s:,[])-?(?:inf|nan)\b/g

/**
 * Parses the JSON of a Ceph daemon, which departs from the standard in two ways:
 *
 * - Releases before 18.2.5 print a bare `inf` or `nan` after a division by zero. These become `null`, as in later releases.
 * - `osd blocklist ls` prints an array of addresses, and then an array of ranges. These become one array.
 *
 * @throws SyntaxError
 */
export function parseCephJson(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (!/^\s*[[{]/.test(text)) throw error
    const values = JSON.parse(`[${repair(text)}]`) as unknown[]
    if (values.length === 1) return values[0]
    if (values.every(Array.isArray)) return values.flat()
    throw error
  }
}

/** Replaces the numbers that are not finite, and puts a comma between adjacent arrays. */
function repair(text: string): string {
  let isInString = false
  return text.replace(TOKENS, token => {
    if (token === '"') isInString = !isInString
    if (isInString || token === '"' || token.startsWith('\\')) return token
    return token.startsWith(']') ? '],[' : 'null'
  })
}
