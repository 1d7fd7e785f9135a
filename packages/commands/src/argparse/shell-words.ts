import { ArgumentError } from './arg-type.js'

/**
 * Splits a command line into words using shell rules for quotes and backslashes. Performs no expansion.
 * @throws ArgumentError for an unterminated quote or a trailing backslash
 */
export function shellWords(line: string): readonly string[] {
  const words: string[] = []
  let word: string | undefined
  let quote = ''
  for (let i = 0; i < line.length; i++) {
    const char = line[i]!
    const escapes = char === '\\' && (quote === '' || (quote === '"' && /["\\]/.test(line[i + 1] ?? '')))
    if (escapes) {
      if (++i === line.length) throw new ArgumentError('trailing backslash at the end of the line')
      word = (word ?? '') + line[i]!
    } else if (quote === '' ? char === '"' || char === "'" : char === quote) {
      quote = quote === '' ? char : ''
      word ??= ''
    } else if (quote === '' && /[ \t\r\n]/.test(char)) {
      if (word !== undefined) words.push(word)
      word = undefined
    } else {
      word = (word ?? '') + char
    }
  }
  if (quote !== '') throw new ArgumentError(`unterminated ${quote} quote`)
  return word === undefined ? words : [...words, word]
}
