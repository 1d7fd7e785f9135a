/*
  A keyring, in the grammar of ceph.conf     src/common/ConfUtils.cc, IniGrammer
    [client.admin]                   section
      key = AQ…==                    ; or "…" or '…'
      caps mon = "allow *"           # caps_mon is the same
    `\` at the end of a line continues it; before another character it takes that character as it is

  The text stays bytes here, since nobody can erase a key that has been in a string.
*/
import { inspect } from 'node:util'
import { CodecError, concatBytes, formatAuthEntity, parseAuthEntity, redactKeys } from '@cephwire/codec'
import { KeyringError } from './errors.js'
import { erasableBytes, isKey, parseKey, trim } from './parse-key.js'
import type { AuthEntity } from '@cephwire/codec'
import type { CryptoKey } from './crypto-key.js'

interface Section {
  readonly entity: AuthEntity
  /** Of the last header. */
  line: number
  key: CryptoKey | undefined
  readonly caps: Map<string, string>
}

export interface KeyringOptions {
  /** Names the text in errors. */
  readonly file?: string | undefined
}

const utf8 = new TextDecoder('utf-8', { fatal: true })
const MAX_KEYRING_BYTES = 1_048_576
const BOM = [0xef, 0xbb, 0xbf]
const KEY_ALONE = 'This is a key alone, not a keyring: give its path as the option keyfile'

/** The keys of some entities, as `ceph-authtool` writes them into a file. */
export class Keyring {
  readonly file: string | undefined
  /** What is odd about the text but not an error, in words. */
  readonly warnings: readonly string[]
  readonly #sections: ReadonlyMap<string, Section>

  private constructor(sections: ReadonlyMap<string, Section>, warnings: readonly string[], file: string | undefined) {
    this.#sections = sections
    this.warnings = warnings
    this.file = file
  }

  /**
   * Reads a whole keyring. Give it bytes to keep the keys out of strings; erasing those bytes is up to the caller.
   *
   * @throws KeyringError with file and line; it never holds a part of the text
   */
  static parse(text: string | Uint8Array, { file }: KeyringOptions = {}): Keyring {
    const owned = typeof text === 'string' ? new TextEncoder().encode(text) : undefined
    const bytes = owned ?? (text as Uint8Array)
    if (bytes.length > MAX_KEYRING_BYTES) {
      throw new KeyringError(`${bytes.length} bytes are over the limit of ${MAX_KEYRING_BYTES}`, { file })
    }
    try {
      return Keyring.#parse(BOM.every((byte, i) => bytes[i] === byte) ? bytes.subarray(BOM.length) : bytes, file)
    } finally {
      owned?.fill(0)
    }
  }

  static #parse(bytes: Uint8Array, file: string | undefined): Keyring {
    const sections = new Map<string, Section>()
    const warnings: string[] = []
    let current: Section | 'skipped' | undefined
    for (const { line, name, value } of entriesOf(bytes, file)) {
      const place = { file, line }
      if (value !== undefined) {
        if (current === undefined)
          throw new KeyringError(isKey(bytes) ? KEY_ALONE : 'A value before the first [section]', place)
        try {
          if (current !== 'skipped') readEntry(current, name, value, place)
        } finally {
          value.fill(0)
        }
        continue
      }
      const text = textOf(name, place)
      // Ceph's own parser skips this one too.
      if (text === 'global') {
        current = 'skipped'
        continue
      }
      const entity = entityOf(text, place)
      const known = sections.get(formatAuthEntity(entity))
      if (known !== undefined) {
        warnings.push(
          `[${redactKeys(formatAuthEntity(entity))}] on line ${line} overrides the one on line ${known.line}`
        )
        known.line = line
      }
      current = known ?? { entity, line, key: undefined, caps: new Map<string, string>() }
      sections.set(formatAuthEntity(entity), current)
    }
    return new Keyring(sections, warnings, file)
  }

  /** The key of an entity; undefined when there is none. */
  get(entity: AuthEntity): CryptoKey | undefined {
    return this.#sections.get(formatAuthEntity(entity))?.key
  }

  /**
   * The key of an entity.
   *
   * @throws KeyringError that names the entities which have a key
   */
  require(entity: AuthEntity): CryptoKey {
    const key = this.get(entity)
    if (key !== undefined) return key
    const name = formatAuthEntity(entity)
    const others = this.entities().filter(other => this.get(other) !== undefined)
    const found = others.length === 0 ? 'no keys at all' : others.slice(0, 8).map(formatAuthEntity).join(', ')
    throw new KeyringError(`No key for ${name} in the keyring; found: ${found}`, {
      file: this.file,
      line: this.#sections.get(name)?.line,
      missingEntity: name
    })
  }

  /** What an entity may do, by service, if the keyring says so. Monitors do not read it. */
  caps(entity: AuthEntity): ReadonlyMap<string, string> {
    return this.#sections.get(formatAuthEntity(entity))?.caps ?? new Map()
  }

  /** All entities with a section, in the order of the text. */
  entities(): AuthEntity[] {
    return [...this.#sections.values()].map(section => section.entity)
  }

  toString(): string {
    return redactKeys(`Keyring(${this.entities().map(formatAuthEntity).join(', ')})`)
  }

  toJSON(): unknown {
    return { entities: this.entities().map(formatAuthEntity).map(redactKeys) }
  }

  [inspect.custom](): string {
    return this.toString()
  }
}

/** Where an entry stands, for errors. */
interface Place {
  readonly file: string | undefined
  readonly line: number
}

function readEntry(section: Section, name: Uint8Array, value: Uint8Array, place: Place): void {
  // The name is not part of any error: a key on a line of its own is read as a name, since base64 ends in =.
  const word = textOf(name, place)
    .replace(/[\s_]+/g, ' ')
    .trim()
  if (word === 'key') section.key = parseKey(value, place)
  else if (word.startsWith('caps ')) section.caps.set(word.slice('caps '.length), textOf(value, place))
  else if (word !== 'auid' && word !== 'pending key') throw new KeyringError('Neither a key nor caps', place)
}

function entityOf(name: string, place: Place): AuthEntity {
  try {
    return parseAuthEntity(name)
  } catch (cause) {
    // Neither the name nor the cause: somebody may have put the key between the brackets.
    if (cause instanceof CodecError) throw new KeyringError('The name of the [section] is no entity', place)
    throw cause
  }
}

function textOf(bytes: Uint8Array, place: Place): string {
  try {
    return utf8.decode(bytes)
  } catch {
    throw new KeyringError('Not UTF-8', place)
  }
}

const LF = 0x0a
const CR = 0x0d
const TAB = 0x09
const SPACE = 0x20
const DOUBLE_QUOTE = 0x22
const HASH = 0x23
const SINGLE_QUOTE = 0x27
const SEMICOLON = 0x3b
const EQUALS = 0x3d
const OPEN = 0x5b
const BACKSLASH = 0x5c
const CLOSE = 0x5d

/** A `[name]`, or a `name = value`. */
interface Entry {
  readonly line: number
  readonly name: Uint8Array
  readonly value?: Uint8Array
}

function* entriesOf(text: Uint8Array, file: string | undefined): Generator<Entry> {
  for (const { line, bytes } of logicalLines(text)) {
    const start = skipBlanks(bytes, 0)
    if (isEnd(bytes, start)) continue
    const fail = (reason: string): never => {
      throw new KeyringError(reason, { file, line })
    }
    if (bytes[start] === OPEN) {
      const end = bytes.indexOf(CLOSE, start)
      if (end < 0) fail('Section without a closing ]')
      if (!isEnd(bytes, end + 1)) fail('Section with something behind its ]')
      yield { line, name: trim(bytes.subarray(start + 1, end)) }
    } else {
      const equals = bytes.indexOf(EQUALS, start)
      if (equals < 0) fail('Neither a [section] nor a NAME = VALUE')
      yield { line, name: trim(bytes.subarray(start, equals)), value: valueOf(bytes, equals + 1, fail) }
    }
  }
}

/** Lines, joined where a `\` continues them; numbered from 1. */
function* logicalLines(text: Uint8Array): Generator<{ readonly line: number; readonly bytes: Uint8Array }> {
  let line = 1
  let first = 1
  let parts: Uint8Array[] = []
  for (let at = 0; at < text.length; line++) {
    const lf = text.indexOf(LF, at)
    const next = lf < 0 ? text.length : lf
    const end = next > at && text[next - 1] === CR ? next - 1 : next
    const continued = end > at && text[end - 1] === BACKSLASH && lf >= 0
    parts.push(text.subarray(at, continued ? end - 1 : end))
    at = next + 1
    if (continued) continue
    yield { line: first, bytes: parts.length === 1 ? parts[0]! : concatBytes(parts) }
    parts = []
    first = line + 1
  }
  if (parts.length > 0) yield { line: first, bytes: concatBytes(parts) }
}

function valueOf(bytes: Uint8Array, from: number, fail: (reason: string) => never): Uint8Array {
  const start = skipBlanks(bytes, from)
  const quote = bytes[start]
  const quoted = quote === DOUBLE_QUOTE || quote === SINGLE_QUOTE
  const out = erasableBytes(bytes.length - start)
  let length = 0
  let at = quoted ? start + 1 : start
  for (; at < bytes.length; at++) {
    let byte = bytes[at]!
    if (quoted ? byte === quote : isComment(byte)) break
    if (byte === BACKSLASH && at + 1 < bytes.length) byte = bytes[++at]!
    out[length++] = byte
  }
  if (!quoted) return trim(out.subarray(0, length))
  if (at === bytes.length) fail('Value without a closing quote')
  if (!isEnd(bytes, at + 1)) fail('Value with something behind its closing quote')
  return out.subarray(0, length)
}

const isComment = (byte: number | undefined): boolean => byte === HASH || byte === SEMICOLON

function skipBlanks(bytes: Uint8Array, from: number): number {
  let at = from
  while (bytes[at] === SPACE || bytes[at] === TAB) at++
  return at
}

/** Whether only white space or a comment follows. */
function isEnd(bytes: Uint8Array, from: number): boolean {
  const at = skipBlanks(bytes, from)
  return at === bytes.length || isComment(bytes[at])
}
