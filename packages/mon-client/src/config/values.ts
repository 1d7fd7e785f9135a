import { containsKey } from '@cephwire/codec'
import { ConfigError, settingError } from '../errors.js'
import { normalizeOptionName, sectionsOf } from './ceph-conf.js'
import { DEFAULT_PREFIX } from './option-names.js'
import type { ConfigOverride } from './ceph-args.js'
import type { CephConf } from './ceph-conf.js'

/** A value, and where it came from. */
interface SourcedValue {
  readonly value: string
  /** `options`, `CEPH_ARGS`, `CEPH_KEYRING`, `/etc/ceph/ceph.conf:12 [global]`, `default`. */
  readonly source: string
  /** Which of the sources: of two values that exclude each other the one with the higher rank counts. */
  readonly rank: number
}

/** The rank of ceph.conf. That of defaults is 0. */
export const FILE = 1

/** CEPH_ARGS and the command line go before the environment, and options of a program before them. */
function rankOf(source: string): number {
  return source === 'options' ? 4 : source.startsWith('CEPH_') && source !== 'CEPH_ARGS' ? 2 : 3
}

/** Splits a list as Ceph does. */
export function splitList(text: string): string[] {
  return text.split(/[;,= \t]+/).filter(item => item !== '')
}

/**
 * Refuses a key in any option but `key`. Other values appear in errors, in `client.config` and in DNS queries.
 *
 * @throws ConfigError that does not contain the value
 */
export function refuseMisplacedKey(option: string, value: string, source: string): void {
  if (option === 'key' || !containsKey(value)) return
  const expected = PATH_OPTIONS.includes(option)
    ? 'takes a path, not the key or the text of a keyring'
    : 'contains a key'
  throw settingError(source, option, `The option ${option} ${expected}: give a key alone as the option key (${source})`)
}

const PATH_OPTIONS: readonly string[] = ['conf', 'keyfile', 'keyring']

/** Options that other options may refer to and that ceph.conf need not hold. */
const defaults: ReadonlyMap<string, string> = new Map([
  ['run_dir', '/var/run/ceph'],
  ['keyring', '/etc/ceph/$cluster.$name.keyring,/etc/ceph/$cluster.keyring,/etc/ceph/keyring,/etc/ceph/keyring.bin'],
  ['auth_client_required', 'cephx, none'],
  ['mon_dns_srv_name', 'ceph-mon']
])

interface ConfigValuesInit {
  /** The weakest first. */
  readonly overrides: readonly ConfigOverride[]
  readonly conf: CephConf | undefined
  /** Whose sections of the file hold. */
  readonly entity: string
  readonly variables: Variables
}

/** All sources of options as one: overrides, then the file, then the defaults. */
export class ConfigValues {
  readonly #overrides: ReadonlyMap<string, SourcedValue>
  readonly #conf: CephConf | undefined
  readonly #sections: readonly string[]
  readonly #meta: MetaVariables

  constructor({ overrides, conf, entity, variables }: ConfigValuesInit) {
    this.#overrides = new Map(
      overrides.map(({ option, value, source }) => [option, { value, source, rank: rankOf(source) }] as const)
    )
    this.#conf = conf
    this.#sections = sectionsOf(entity)
    this.#meta = { variables, option: name => this.#raw(name)?.value }
  }

  /** The value with its metavariables replaced; undefined when nothing sets it, or sets it to ''. */
  get(option: string): SourcedValue | undefined {
    const raw = this.#raw(option)
    if (raw === undefined || raw.value === '') return undefined
    const value = this.expand(raw.value)
    refuseMisplacedKey(option, value, raw.source)
    return { ...raw, value }
  }

  /** The value of the strongest source, and of the first option among equals; undefined when none of them is set. */
  strongest<Option extends string>(
    ...options: readonly Option[]
  ): (SourcedValue & { readonly option: Option }) | undefined {
    const found = options.flatMap(option => {
      const value = this.get(option)
      return value === undefined ? [] : [{ ...value, option }]
    })
    return found.toSorted((a, b) => b.rank - a.rank)[0]
  }

  /** The value as `parse` reads it; undefined as for `get`. @throws ConfigError when it makes no sense of it */
  parsed<T>(
    option: string,
    expected: string,
    parse: (text: string) => T | undefined
  ): { value: T; source: string; rank: number } | undefined {
    const found = this.get(option)
    if (found === undefined) return undefined
    const value = parse(found.value)
    if (value === undefined)
      throw settingError(found.source, option, `Expected ${expected} as ${option} (${found.source})`)
    return { ...found, value }
  }

  expand(text: string): string {
    return expandMeta(text, this.#meta)
  }

  #raw(option: string): SourcedValue | undefined {
    const name = normalizeOptionName(option)
    const override = this.#overrides.get(name)
    if (override !== undefined) return override
    const line = this.#conf?.lookup(this.#sections, name)
    if (line !== undefined) {
      return { value: line.value, source: `${this.#conf!.file}:${line.line} [${line.section}]`, rank: FILE }
    }
    const value = this.#overrides.get(DEFAULT_PREFIX + name)?.value ?? defaults.get(name)
    return value === undefined ? undefined : { value, source: 'default', rank: 0 }
  }
}

/*
  Metavariables                              src/common/config.cc, _expand_meta()
    $name or ${name}, a name being of a-z and _
*/

/** Values by name. Some are only looked up when a text refers to them. */
export type Variables = Pick<ReadonlyMap<string, string>, 'get'>

/** What `$…` stands for. */
export interface MetaVariables {
  /** `$cluster`, `$type`, `$id`, `$name`, `$host`, `$pid`, `$home` … */
  readonly variables: Variables
  /** The raw value of another option, for `$run_dir` and such; undefined leaves the reference as it is. */
  option(name: string): string | undefined
}

/** References inside the values that references stand for: this deep and no deeper (docs/limits.md). */
const MAX_META_ROUNDS = 8
/** Characters that a value may grow to (docs/limits.md): a few lines can ask for gigabytes. */
export const MAX_EXPANDED_LENGTH = 64 * 1024
/** References that one value may lead to, all in all: many empty ones grow nothing, but take time. */
const MAX_REFERENCES = 10_000

const REFERENCE = /\$(?:\{([a-z_]+)\}|([a-z_]+))/g

/**
 * Replaces metavariables. What is unknown, refers to itself or is nested too deeply stays as it is.
 *
 * @throws ConfigError when the result becomes too long
 */
export function expandMeta(text: string, meta: MetaVariables): string {
  return expand(text, meta, [], { left: MAX_REFERENCES })
}

function expand(text: string, meta: MetaVariables, stack: readonly string[], references: { left: number }): string {
  if (!text.includes('$')) return text
  let out = ''
  let end = 0
  for (const match of text.matchAll(REFERENCE)) {
    const name = match[1] ?? match[2]!
    out += text.slice(end, match.index)
    end = match.index + match[0].length
    const variable = meta.variables.get(name)
    const option = variable ?? (stack.length < MAX_META_ROUNDS ? meta.option(name) : undefined)
    // As Ceph has it, a value that leads back to a reference being replaced is dropped whole.
    if (variable === undefined && stack.includes(name)) return `$${name}`
    if (option === undefined) out += match[0]
    else out += variable ?? expand(option, meta, [...stack, name], references)
    if (out.length > MAX_EXPANDED_LENGTH || --references.left < 0) {
      throw new ConfigError(`A value grows beyond ${MAX_EXPANDED_LENGTH} characters when $${name} is replaced`)
    }
  }
  return out + text.slice(end)
}
