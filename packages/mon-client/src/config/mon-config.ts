import { MON, resolveSettings } from './settings.js'
import type { Update, WatchBuffer } from '../watch/watcher.js'
import type { ResolvedConfig } from './resolve-config.js'
import type { MonClientSettings } from './settings.js'

type Options = ReadonlyMap<string, string>
type Settings = Record<string, unknown>

/** What takes effect in a client that runs: src/common/options/global.yaml.in has flags for it. */
const runtime = ['commandTimeout', 'clientMsMode'] as const satisfies readonly (keyof MonClientSettings)[]
const runtimeGroups = ['hunting', 'keepalive'] as const satisfies readonly (keyof MonClientSettings)[]

/**
 * The configuration of a client that runs. Options of the monitors' configuration database take the place of defaults; the
 * caller's options, CEPH_ARGS and ceph.conf are stronger.
 *
 * The parts of a client hold `config` and its groups, and read a value when they need it. So a change needs no listeners.
 */
export class MonConfig implements WatchBuffer<Options, never> {
  readonly config: ResolvedConfig
  readonly #own: ResolvedConfig
  /** Nobody reads what was put here. */
  readonly waiting = false
  /** Whether the options of the database have been applied, or the client does not use them. */
  isLoaded: boolean

  /** @param own what the client was started with */
  constructor(own: ResolvedConfig) {
    this.#own = own
    this.isLoaded = !own.monConfig
    const { hunting, keepalive, sources } = own
    this.config = { ...own, hunting: { ...hunting }, keepalive: { ...keepalive }, sources: { ...sources } }
  }

  /** Takes all options that the database has for this client: without an option, its default holds again. */
  put({ value: options }: Update<Options>): boolean {
    this.isLoaded = true
    const { settings, sources } = resolveSettings(
      {},
      { parsed: (option, _, parse) => parsedOf(options, option, parse) }
    )
    this.#choose('', runtime, [this.config, this.#own, settings], sources)
    // ms_mode does not weaken `ms_client_mode = secure`, wherever that is set.
    if (settings.clientMsMode === 'secure' && this.#own.clientMsModeOption === 'ms_mode') {
      Object.assign(this.config, { clientMsMode: 'secure', clientMsModeOption: 'ms_client_mode' })
      Object.assign(this.config.sources, { clientMsMode: MON })
    } else Object.assign(this.config, { clientMsModeOption: this.#own.clientMsModeOption })
    for (const group of runtimeGroups) {
      const names = Object.keys(this.#own[group])
      this.#choose(`${group}.`, names, [this.config[group], this.#own[group], settings[group]], sources)
    }
    return true
  }

  #choose(
    prefix: string,
    names: readonly string[],
    [config, own, database]: readonly [config: object, own: object, database: object],
    sources: Readonly<Record<string, string>>
  ): void {
    for (const name of names) {
      const path = prefix + name
      const source = this.#own.sources[path]
      // What has no source is no option of Ceph.
      if (source === undefined) continue
      const chosen = source === 'default' && sources[path] === MON
      ;(config as Settings)[name] = ((chosen ? database : own) as Settings)[name]
      ;(this.config.sources as Settings)[path] = chosen ? MON : source
    }
  }

  take(): undefined {
    return undefined
  }
}

/** As in Ceph, a value that makes no sense is as good as none. */
function parsedOf<T>(
  options: Options,
  option: string,
  parse: (text: string) => T | undefined
): { value: T; source: string; rank: number } | undefined {
  const value = parse(options.get(option) ?? '')
  return value === undefined ? undefined : { value, source: MON, rank: 0 }
}
