import { redactKeys, stringifyJson } from '@cephwire/codec'
import type { Json } from '@cephwire/codec'

/** Controls except newline and tab, line separators, bidirectional controls, invisible characters, lone surrogates. */
const unsafe =
  // eslint-disable-next-line no-control-regex -- these are what is looked for
  /[\0-\x08\x0b-\x1f\x7f-\x9f\xad\u061c\u200b\u200e\u200f\u2028\u2029\u202a-\u202e\u2066-\u2069\ufeff\p{Cs}]/gu

/** Makes text from elsewhere safe for a terminal: characters that could control it become `\u{1b}`. */
export function escapeText(text: string): string {
  return text.replace(unsafe, char => `\\u{${char.codePointAt(0)!.toString(16)}}`)
}

/** The same, on one line. */
export function escapeLine(text: string): string {
  return escapeText(text).replace(/[\n\t]/g, char => (char === '\n' ? '\\n' : '\\t'))
}

/** The same for JSON, which stays valid and keeps its value. */
export function escapeJson(json: string): string {
  return json.replace(unsafe, char => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

/** A line of JSON that is safe for a terminal. */
export const stringify = (json: Json): string => escapeJson(stringifyJson(json))

/** Truncates a text that is too long to print. Keys are hidden first, since a part of a key may not be recognizable. */
export function cut(raw: string, length = 64): string {
  const text = redactKeys(raw)
  return text.length > length ? `${text.slice(0, length)}…` : text
}

/** Output of the cluster as text: escaped if it goes to a terminal, unchanged otherwise. */
export function forTerminal(output: { readonly isTTY?: boolean }, text: string | Uint8Array, json = false): string {
  const whole = typeof text === 'string' ? text : new TextDecoder().decode(text)
  if (output.isTTY !== true) return whole
  return json ? escapeJson(whole) : escapeText(whole)
}
