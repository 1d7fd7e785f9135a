import { asFloat } from './ceph-float.js'
import { CustomCommand } from './command.js'
import { signatures } from './generated/signatures.js'
import { hasTypedResult } from './results/typed.js'
import type { CommandFields } from './command.js'

/*
  What monitors of all releases agree on. It says yes without asking the cluster, and never no: a cluster may know more.
  Commands of the manager are not in it. tools/commands/signature-table.ts describes the text.
*/

interface KnownArgument {
  /** s, w, p, i, f, b, c or x */
  readonly kind: string
  /** Of a number, or the words of a choice. */
  readonly allowed: readonly string[]
  readonly required: boolean
  readonly several: boolean
}

interface Signature {
  readonly args: ReadonlyMap<string, KnownArgument>
  readonly required: number
  readonly readOnly: boolean
}

let lines: ReadonlyMap<string, string> | undefined
const parsed = new Map<string, Signature>()

/** Arguments that all commands have. */
export const generalArguments: ReadonlySet<string> = new Set(['prefix', 'format', 'output-file'])

/**
 * A command that monitors of all releases take, ready to be sent to them.
 *
 * @param command a line, JSON, the fields of a command, or what custom() makes
 * @returns undefined if only the cluster's descriptions tell whether it is right, or who runs it: see describedCommand().
 * What is no command at all comes back, for whoever sends it to refuse
 */
export function knownCommand(command: unknown): unknown {
  if (typeof command === 'string') return isWholeCommand(command.trim()) || isKnownJson(command) ? command : undefined
  if (typeof command !== 'object' || command === null) return command ?? null
  const custom = CustomCommand.fieldsOf(command)
  const fields = custom ?? command
  if (!isCommand(fields)) return fields
  return custom === undefined ? checkKnown(fields) : isKnown(fields.prefix) ? custom : undefined
}

/** Words of the longest prefix in the table. */
const MAX_PREFIX_WORDS = 8

/**
 * Returns the prefix of a command without its arguments, or '' if it has none. Of a line it returns the longest prefix that all
 * releases have, or else the first word, since only the cluster's descriptions tell where the arguments begin.
 *
 * @param command a line, JSON, the fields of a command, or the result of custom()
 */
export function commandPrefix(command: unknown): string {
  if (typeof command === 'object' && command !== null) {
    const fields = CustomCommand.fieldsOf(command) ?? command
    return isCommand(fields) ? fields.prefix : ''
  }
  if (typeof command !== 'string') return ''
  const prefix = prefixOfText(command)
  if (prefix !== undefined) return prefix
  const words = command.trim().split(/\s+/, MAX_PREFIX_WORDS)
  while (words.length > 1 && !isKnown(words.join(' '))) words.pop()
  return words.join(' ')
}

/** Also for what is no command at all. */
function isKnownJson(text: string): boolean {
  const prefix = prefixOfText(text)
  return prefix === '' || (prefix !== undefined && isKnown(prefix))
}

/** The prefix of JSON; '' for what is no command; undefined for a line. */
export function prefixOfText(text: string): string | undefined {
  if (text.trim() === '') return ''
  if (!text.trimStart().startsWith('{')) return undefined
  try {
    const command = JSON.parse(text) as object
    return isCommand(command) ? command.prefix : ''
  } catch {
    return ''
  }
}

function isCommand(command: object): command is CommandFields {
  const prefix: unknown = Object.hasOwn(command, 'prefix') ? (command as CommandFields).prefix : undefined
  return typeof prefix === 'string' && prefix.trim() !== ''
}

/** Whether monitors of all releases have a command of this name. */
function isKnown(prefix: string): boolean {
  return signatureOf(prefix) !== undefined
}

/** Whether it executes nothing, in any release, and monitors answer it themselves. */
export function isReadOnly(prefix: string): boolean {
  return signatureOf(prefix)?.readOnly === true
}

/** Whether all releases take these words as a command without arguments. */
export function isWholeCommand(words: string): boolean {
  return signatureOf(words)?.required === 0
}

/**
 * Makes a command ready to be sent: floats as monitors want them, and JSON where the result has a type.
 *
 * @returns undefined if only the cluster can tell whether the command is right
 */
export function checkKnown(command: CommandFields): CommandFields | undefined {
  const known = signatureOf(command.prefix)
  if (known === undefined) return undefined
  let required = 0
  let ready: Record<string, unknown> | undefined
  for (const name in command) {
    const value = command[name]
    if (value === undefined || generalArguments.has(name)) continue
    const arg = known.args.get(name)
    if (arg === undefined || !takes(arg, value)) return undefined
    if (arg.required) required++
    if (arg.kind === 'f') (ready ??= { ...command })[name] = asFloat(value as number)
  }
  if (required < known.required) return undefined
  return withFormat(ready ?? command)
}

/** A command whose result has a type answers in JSON, unless it says otherwise. */
export function withFormat(command: Readonly<Record<string, unknown>>): CommandFields {
  const ready = command as CommandFields
  return ready['format'] === undefined && hasTypedResult(ready.prefix) ? { ...ready, format: 'json' } : ready
}

function signatureOf(prefix: string): Signature | undefined {
  const known = parsed.get(prefix)
  if (known !== undefined) return known
  lines ??= new Map(
    signatures
      .trim()
      .split('\n')
      .map(line => [/^\??([^:]*?)(?= [\w-]+:|$)/.exec(line)![1]!, line])
  )
  const line = lines.get(prefix)
  if (line === undefined) return undefined
  const readOnly = line.startsWith('?')
  const args = new Map(
    line
      .slice(prefix.length + (readOnly ? 2 : 1))
      .split(' ')
      .filter(text => text !== '')
      .map(parseArgument)
  )
  const command = { args, required: [...args.values()].filter(arg => arg.required).length, readOnly }
  parsed.set(prefix, command)
  return command
}

function parseArgument(text: string): readonly [string, KnownArgument] {
  const [, name, kind, allowed, required, several] = /^([^:]+):(\w)(.*?)(!?)(\*?)$/.exec(text)!
  const parts = allowed === '' ? [] : allowed!.split('|')
  return [name!, { kind: kind!, allowed: parts, required: required !== '', several: several !== '' }]
}

function takes(arg: KnownArgument, value: unknown): boolean {
  if (!arg.several) return takesOne(arg, value)
  return arg.kind !== 'f' && Array.isArray(value) && value.every(one => takesOne(arg, one))
}

function takesOne({ kind, allowed }: KnownArgument, value: unknown): boolean {
  switch (kind) {
    case 's':
      return typeof value === 'string'
    case 'w':
      return typeof value === 'string' && /^[\w-]+$/.test(value)
    case 'p':
      return typeof value === 'string' && /^\d+\.[\da-f]+$/.test(value)
    case 'b':
      return typeof value === 'boolean'
    case 'c':
      return typeof value === 'string' && allowed.includes(value)
    case 'i':
      return (Number.isSafeInteger(value) || typeof value === 'bigint') && isWithin(value as number, allowed)
    case 'f':
      return Number.isFinite(value) && isWithin(value as number, allowed)
    default:
      return false
  }
}

function isWithin(value: number | bigint, [least, greatest]: readonly string[]): boolean {
  return (least === undefined || value >= Number(least)) && (greatest === undefined || value <= Number(greatest))
}
