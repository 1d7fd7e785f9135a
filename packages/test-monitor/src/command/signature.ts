import { CephFeature, Errno, haveFeature, parseEntityAddr } from '@cephwire/codec'
import { fail } from '../errors.js'
import type { Features } from '@cephwire/codec'
import type { CommandError } from '../errors.js'
import type { JsonValue } from '../format.js'

/*
  A command's signature                      src/mon/MonCommands.h

    config-key set name=key,type=CephString name=val,type=CephString,req=false
    osd pool create name=pool,type=CephPoolname -- name=size,type=CephInt,range=0,req=false

  Words without "," and "=" are the prefix; arguments after "--" are not positional.
*/

/** An argument of a signature. */
interface ArgDesc {
  readonly name: string
  readonly type: string
  readonly required: boolean
  /** Takes several values: `n=N`. */
  readonly many: boolean
  readonly positional: boolean
  readonly words: ReadonlyMap<string, string>
}

export interface Signature {
  readonly prefix: string
  readonly args: readonly ArgDesc[]
}

/** @throws TypeError when an argument has no name or type */
export function parseSignature(text: string): Signature {
  const literals: string[] = []
  const args: ArgDesc[] = []
  let positional = true
  for (const word of text.split(' ').filter(word => word !== '')) {
    if (word === '--') positional = false
    else if (/[,=]/.test(word)) args.push(parseArg(word, positional))
    else literals.push(word)
  }
  if (literals.length === 0) throw new TypeError(`A command needs a name: "${text}"`)
  return { prefix: literals.join(' '), args }
}

function parseArg(word: string, positional: boolean): ArgDesc {
  const words = new Map<string, string>()
  for (const pair of word.split(',')) {
    const equal = pair.indexOf('=')
    if (equal >= 0) words.set(pair.slice(0, equal), pair.slice(equal + 1))
  }
  const name = words.get('name')
  const type = words.get('type')
  if (name === undefined || type === undefined) throw new TypeError(`An argument needs name= and type=: "${word}"`)
  return { name, type, required: words.get('req') !== 'false', many: words.has('n'), positional, words }
}

/** `sig` of a command's description, as clients with these features understand it. */
export function describeSignature({ prefix, args }: Signature, features: Features): JsonValue[] {
  return [...prefix.split(' '), ...args.map(arg => describeArg(arg, features))]
}

/** Clients before Quincy read all values as text, clients before Nautilus a CephBool as a word with dashes. */
function describeArg(arg: ArgDesc, features: Features): JsonValue {
  const quincy = haveFeature(features, CephFeature.SERVER_QUINCY)
  const words = new Map(arg.words)
  if (arg.type === 'CephBool' && !haveFeature(features, CephFeature.SERVER_NAUTILUS)) {
    words.set('type', 'CephChoices').set('strings', dashed(arg.name))
  }
  if (!arg.positional && quincy) words.set('positional', 'false')
  const sorted = [...words].sort(([a], [b]) => (a < b ? -1 : 1))
  const isBool = (key: string): boolean => quincy && (key === 'req' || key === 'positional')
  return Object.fromEntries(sorted.map(([key, value]) => [key, isBool(key) ? /^[Tt]rue$/.test(value) : value]))
}

/** `--yes-i-mean-it` for yes_i_mean_it: what old clients send for true. */
function dashed(name: string): string {
  return `--${name}`.replaceAll('_', '-')
}

/** A value of a command line: cmd_vartype of Ceph. */
export type CommandValue = string | number | boolean | readonly string[] | readonly number[]

/** The arguments of a command, checked against its signature. */
export class CommandArgs implements Iterable<[string, CommandValue]> {
  readonly #values: ReadonlyMap<string, CommandValue>

  constructor(values: ReadonlyMap<string, CommandValue>) {
    this.#values = values
  }

  has(name: string): boolean {
    return this.#values.has(name)
  }

  get(name: string): CommandValue | undefined {
    return this.#values.get(name)
  }

  /** @throws CommandError for a value of another type, and for a missing one without a fallback */
  string(name: string): string
  string<D>(name: string, fallback: D): string | D
  string(name: string, ...fallback: unknown[]): unknown {
    return this.#get(name, value => typeof value === 'string', fallback)
  }

  /** @throws CommandError for a value of another type, and for a missing one without a fallback */
  number(name: string): number
  number<D>(name: string, fallback: D): number | D
  number(name: string, ...fallback: unknown[]): unknown {
    return this.#get(name, value => typeof value === 'number', fallback)
  }

  /** False when it is missing. */
  bool(name: string): boolean {
    return this.#get(name, value => typeof value === 'boolean', [false]) as boolean
  }

  /** Empty when it is missing. */
  strings(name: string): readonly string[] {
    const isStrings = (value: CommandValue): boolean => Array.isArray(value) && value.every(v => typeof v === 'string')
    return this.#get(name, isStrings, [[]]) as readonly string[]
  }

  [Symbol.iterator](): Iterator<[string, CommandValue]> {
    return this.#values.entries()
  }

  #get(name: string, fits: (value: CommandValue) => boolean, fallback: unknown[]): unknown {
    const value = this.#values.get(name)
    if (value === undefined && fallback.length > 0) return fallback[0]
    if (value === undefined || !fits(value)) throw badField(name)
    return value
  }
}

export const badField = (name: string): CommandError => fail(Errno.EINVAL, `bad or missing field '${name}'`)

/**
 * Checks arguments against a signature: src/common/cmdparse.cc, validate_cmd. As in Ceph, arguments that the signature
 * does not have pass.
 *
 * @throws CommandError with Ceph's words
 */
export function validateArgs({ args }: Signature, values: ReadonlyMap<string, CommandValue>): CommandArgs {
  const checked = new Map(values)
  for (const arg of args) {
    const value = values.get(arg.name)
    if (value === undefined) {
      if (arg.required && !arg.many) throw fail(Errno.EINVAL, `missing required parameter: '${arg.name}'`)
    } else if (arg.many) {
      if (!Array.isArray(value)) throw badField(arg.name)
      for (const item of value as readonly (string | number)[]) validateOne(arg, item)
    } else {
      checked.set(arg.name, validateOne(arg, value))
    }
  }
  return new CommandArgs(checked)
}

function validateOne(arg: ArgDesc, value: CommandValue): CommandValue {
  switch (arg.type) {
    case 'CephInt':
      if (typeof value !== 'number' || !Number.isInteger(value)) throw badField(arg.name)
      return inRange(arg, value)
    case 'CephFloat':
      if (typeof value !== 'number') throw badField(arg.name)
      return inRange(arg, value)
    case 'CephBool':
      // Clients before Nautilus send a word.
      if (value === dashed(arg.name)) return true
      if (typeof value !== 'boolean') throw badField(arg.name)
      return value
    case 'CephOsdName':
      if (typeof value !== 'string' && !Number.isInteger(value)) throw badField(arg.name)
      return value
    default:
      if (typeof value !== 'string') throw badField(arg.name)
      return validateText(arg, value)
  }
}

function inRange(arg: ArgDesc, value: number): number {
  const range = arg.words.get('range')
  if (range === undefined) return value
  const bounds = range.split('|')
  const min = Number(bounds[0])
  const max = bounds.length > 1 ? Number(bounds.at(-1)) : Infinity
  if (value < min || value > max) throw fail(Errno.EINVAL, `'${value}' out of range: ${bounds.join(',')}`)
  return value
}

function validateText(arg: ArgDesc, value: string): string {
  if (arg.type === 'CephChoices') {
    const strings = arg.words.get('strings') ?? ''
    if (!strings.split('|').includes(value)) throw fail(Errno.EINVAL, `'${value}' not belong to '${strings}'`)
  }
  if (arg.type === 'CephIPAddr' && !isAddr(value)) {
    throw fail(Errno.EINVAL, `failed to parse addr '${value}', should be ip:[port]`)
  }
  return value
}

function isAddr(text: string): boolean {
  try {
    parseEntityAddr(text)
    return true
  } catch {
    return false
  }
}
