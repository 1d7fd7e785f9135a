/* Quoting of the commands that errors and advice suggest to the user. */

type Word = string | number

const quote = (word: Word): string =>
  /^[\w.,@:/+-]+$/.test(String(word)) ? String(word) : `'${String(word).replaceAll("'", "'\\''")}'`

/**
 * Template tag that builds a command line for a POSIX shell. Each value is quoted if it has special characters, and an
 * array becomes several words.
 */
export function shell(parts: TemplateStringsArray, ...values: readonly (Word | readonly Word[])[]): string {
  return String.raw({ raw: parts }, ...values.map(value => [value].flat().map(quote).join(' ')))
}

/** Template tag that builds a command line for PowerShell, which also takes typographic quotes for quotes. */
export function powerShell(parts: TemplateStringsArray, ...values: readonly string[]): string {
  return String.raw({ raw: parts }, ...values.map(value => `'${value.replace(/['\u2018-\u201b]/g, '$&$&')}'`))
}
