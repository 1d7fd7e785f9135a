/*
  JSON and XML output for `--format`         src/common/Formatter.cc

  XML has the same fields as JSON, but also needs names for the root element and for list items.
*/
import { stringifyJson } from '@cephwire/codec'

export type Format = 'json' | 'json-pretty' | 'xml' | 'xml-pretty'

interface FormatFlags {
  readonly format?: string | undefined
  readonly prettyFormat?: boolean | undefined
}

/** Returns the structured output format selected by `--format`, or undefined for plain text. */
export const formatOf = ({ format }: FormatFlags): Format | undefined =>
  format === 'plain' ? undefined : (format as Format | undefined)

/** Returns the `--format` value, or `json` by default, for a subcommand that has no plain-text output. */
export const formatOrJson = (flags: FormatFlags): Format =>
  formatOf(flags) ?? (flags.prettyFormat === true ? 'json-pretty' : 'json')

/**
 * Serializes a value as JSON or XML, like Ceph's Formatter.
 * @param name name of the XML root element
 */
export function formatted(format: Format, name: string, value: object): string {
  switch (format) {
    case 'json':
      return stringifyJson(value)
    case 'json-pretty':
      return `${stringifyJson(value, 4)}\n`
    case 'xml':
      return element(name, value)
    case 'xml-pretty':
      return `${element(name, value, '')}\n`
  }
}

/** Serializes a list as JSON or XML incrementally, for listings that may not fit into memory. */
export async function* formattedList(
  format: Format,
  name: string,
  items: AsyncIterable<object>
): AsyncGenerator<string, void, undefined> {
  const isPretty = format.endsWith('-pretty')
  const newline = isPretty ? '\n' : ''
  if (format.startsWith('xml')) {
    yield `<${name}>${newline}`
    for await (const item of items) yield element(itemOf(name), item, isPretty ? ' ' : undefined)
    yield `</${name}>${newline}${newline}`
    return
  }
  let isEmpty = true
  for await (const item of items) {
    yield (isEmpty ? '[' : ',') + (newline + stringifyJson(item, isPretty ? 4 : 0)).replaceAll('\n', '\n    ')
    isEmpty = false
  }
  yield `${isEmpty ? '[' : newline}]${newline}`
}

/**
 * XML element names for the items of a list, keyed by the list's name. If a list has no entry here, its items are named
 * after the list, without the trailing `s`.
 */
const itemNames: Readonly<Record<string, string>> = {
  cumulative_shard_hashes: 'hash',
  extra_clones: 'snap',
  flags: 'flags',
  missing: 'snap',
  overlaps: 'section',
  shard_versions: 'shard',
  union_shard_errors: 'error'
}

const itemOf = (list: string): string => itemNames[list] ?? list.slice(0, -1)

/**
 * Serializes a value as an XML element.
 * @param indent current indentation, or undefined to write a single line
 */
function element(key: string, value: unknown, indent?: string): string {
  if (value === undefined) return ''
  const name = key.replaceAll(' ', '_')
  const line = (text: string): string => (indent === undefined ? text : `${indent}${text}\n`)
  if (typeof value !== 'object' || value === null) {
    return line(`<${name}>${typeof value === 'string' ? escaped(value) : stringifyJson(value)}</${name}>`)
  }
  const children = Array.isArray(value)
    ? value.map((item: unknown) => [itemOf(name), item] as const)
    : Object.entries(value)
  const inner = indent === undefined ? undefined : `${indent} `
  return line(`<${name}>`) + children.map(([key, child]) => element(key, child, inner)).join('') + line(`</${name}>`)
}

const entities: Readonly<Record<string, string>> = { '<': 'lt', '>': 'gt', '&': 'amp', "'": 'apos', '"': 'quot' }

/** Escapes XML markup characters, and ASCII control characters other than tab and newline. */
const escaped = (text: string): string =>
  text.replace(
    /[<>&'"]|[^\t\n -~\u0080-\uffff]/g,
    char => `&${entities[char] ?? `#x${Buffer.from(char).toString('hex')}`};`
  )
