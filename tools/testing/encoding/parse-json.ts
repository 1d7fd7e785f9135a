/**
 * Prefix that identifies large integers that were temporarily turned into strings, so that `JSON.parse()` does not
 * round them.
 */
const MARK = '\0'

/** Parses JSON like `JSON.parse()`, but returns a bigint for each integer outside the safe range. */
export function parseJson(text: string): unknown {
  const marked = text.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g, token =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? JSON.stringify(MARK + token) : token
  )
  return JSON.parse(marked, (_key, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value
  )
}
