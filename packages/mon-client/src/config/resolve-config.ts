import { homedir, hostname } from 'node:os'
import { CephError, NIL_UUID, parseUuid } from '@cephwire/codec'
import { settingError } from '../errors.js'
import { defaultMonClientOptions, failOption, parseConfigEntity, verifyOptions } from '../options.js'
import { readCephArgsVariable } from './ceph-args.js'
import { normalizeOptionName } from './ceph-conf.js'
import { inlineKey } from './key-source.js'
import { keepSecure } from './ms-mode.js'
import { optionType, unknownOptionText } from './option-names.js'
import { clusterNameOf, DEFAULT_CONF_PATHS, findCephConf, splitPaths } from './files.js'
import { DEFAULT_DNS_SRV_NAME, monitorsOfSections } from './resolve-monitors.js'
import { resolveSettings } from './settings.js'
import { ConfigValues, FILE, refuseMisplacedKey, splitList } from './values.js'
import type { ConfigEntity, Environment, MonClientOptions } from '../options.js'
import type { ConfigOverride } from './ceph-args.js'
import type { CephConf } from './ceph-conf.js'
import type { ConfSearch } from './files.js'
import type { KeySource } from './key-source.js'
import type { MonitorSource } from './resolve-monitors.js'
import type { MonClientSettings } from './settings.js'
import type { Variables } from './values.js'

export type AuthMethod = 'cephx' | 'none'

/** All that a client needs to begin. */
export interface ResolvedConfig extends MonClientSettings {
  readonly entity: ConfigEntity
  readonly cluster: string
  /** The ceph.conf that was read. */
  readonly confFile: string | undefined
  readonly keySource: KeySource
  readonly monitorSource: MonitorSource
  /** The cluster that is expected; undefined for any. */
  readonly fsid: string | undefined
  /** In order of preference: auth_client_required. */
  readonly authMethods: readonly AuthMethod[]
  /** Whether options of the monitors' configuration database take effect: not with no_mon_config. */
  readonly monConfig: boolean
  /** Where each value came from: `{ monHost: '/etc/ceph/ceph.conf:3 [global]', key: 'CEPH_ARGS' }`. */
  readonly sources: Readonly<Record<string, string>>
  /** What is worth telling a person; never a secret. */
  readonly warnings: readonly string[]
}

/**
 * Brings together options, CEPH_ARGS, the other variables, ceph.conf and defaults; the first of these that says
 * something about an option decides it. Reads ceph.conf, and no other file.
 *
 * @param env the environment variables. Default: the option `env`, else `process.env`
 * @throws TypeError or RangeError for an invalid option; ConfigError for an invalid variable or file; the signal's reason
 */
export async function resolveConfig(options: MonClientOptions = {}, env?: Environment): Promise<ResolvedConfig> {
  verifyOptions(options)
  options.signal?.throwIfAborted()
  env ??= options.env ?? process.env
  const overrides = await collectOverrides(options, env)
  const entity = resolveEntity(overrides)
  const { conf, tried, cluster } = readConf(overrides, entity, env)
  const values = new ConfigValues({
    overrides,
    conf,
    entity: entity.value.name,
    variables: metaVariables(entity.value, cluster.value, env)
  })
  const settings = resolveSettings(options, values)
  const key = resolveKey(values)
  const monitors = resolveMonitorSource(values, conf, tried)
  const fsid = resolveFsid(values, monitors)
  const auth = resolveAuthMethods(values, monitors, key)
  return {
    entity: entity.value,
    cluster: cluster.value,
    confFile: conf?.file,
    keySource: key.value,
    monitorSource: monitors.value,
    fsid: fsid?.value === NIL_UUID ? undefined : fsid?.value,
    authMethods: auth.value,
    monConfig: !isTrue(values.get('no_mon_config')?.value),
    sources: Object.assign(settings.sources, {
      entity: entity.source,
      cluster: cluster.source,
      key: key.source,
      monitors: monitors.source,
      authMethods: auth.source,
      ...(fsid === undefined ? {} : { fsid: fsid.source })
    }),
    warnings: warningsOf(overrides),
    ...settings.settings
  }
}

/** Reads a boolean option as Ceph does: `true` in any case, or an integer other than 0. */
const isTrue = (value = ''): boolean => /^(true|[+-]?0*[1-9]\d*)$/i.test(value)

interface Sourced<T> {
  readonly value: T
  readonly source: string
}

/** With the rank of its source. */
interface Ranked<T> extends Sourced<T> {
  readonly rank: number
}

/** The weakest first: the environment, CEPH_ARGS, then options. */
async function collectOverrides(options: MonClientOptions, env: Environment): Promise<readonly ConfigOverride[]> {
  const overrides: ConfigOverride[] = []
  const add = (option: string, value: string | undefined, source: string): void => {
    if (value !== undefined && value !== '') overrides.push({ option, value, source })
  }
  add('conf', env['CEPH_CONF'], 'CEPH_CONF')
  add('keyring', env['CEPH_KEYRING'], 'CEPH_KEYRING')
  overrides.push(...(await readCephArgsVariable(env['CEPH_ARGS'] ?? '')))
  for (const [name, value] of Object.entries(options.config ?? {})) {
    const option = normalizeOptionName(name)
    if (!EARLY_OPTIONS.includes(option) && (await optionType(option)) === undefined) {
      failOption(`config.${name}`, await unknownOptionText(option))
    }
    overrides.push({ option, value, source: 'options' })
  }
  add('conf', options.conf, 'options')
  add('cluster', options.cluster, 'options')
  add('name', options.name, 'options')
  add('keyring', options.keyring, 'options')
  add('keyfile', options.keyfile, 'options')
  add('key', options.key, 'options')
  add('mon_host', options.monHost, 'options')
  add('fsid', options.fsid, 'options')
  add('ms_mode', options.msMode, 'options')
  for (const { option, value, source } of overrides) refuseMisplacedKey(option, value, source)
  return keepSecure(overrides)
}

/** Settings that Ceph takes only on a command line, since they select the file and its sections. */
const EARLY_OPTIONS: readonly string[] = ['cluster', 'conf', 'id', 'name']

/** An id changes that part of the name alone. */
function resolveEntity(overrides: readonly ConfigOverride[]): Sourced<ConfigEntity> {
  let entity: Sourced<ConfigEntity> = {
    value: parseConfigEntity(defaultMonClientOptions.name, 'default'),
    source: 'default'
  }
  for (const { option, value, source } of overrides) {
    if (option === 'name') entity = { value: parseConfigEntity(value, source), source }
    else if (option === 'id') entity = { value: parseConfigEntity(`${entity.value.type}.${value}`, source), source }
  }
  return entity
}

function readConf(
  overrides: readonly ConfigOverride[],
  entity: Sourced<ConfigEntity>,
  env: Environment
): ConfSearch & { readonly cluster: Sourced<string> } {
  const last = (option: string): ConfigOverride | undefined => overrides.findLast(o => o.option === option)
  const given = last('conf')
  const named = last('cluster')
  const start = named?.value ?? defaultMonClientOptions.cluster
  const meta = { variables: metaVariables(entity.value, start, env), option: (): undefined => undefined }
  const search = isTrue(last('no_config_file')?.value)
    ? { conf: undefined, tried: [] }
    : findCephConf(given?.value ?? DEFAULT_CONF_PATHS, given?.source, meta)
  if (named !== undefined) return { cluster: { value: named.value, source: named.source }, ...search }
  // As in Ceph, the name of a file given with -c is the cluster's name. That of a file given by CEPH_CONF is not.
  const file = given === undefined || given.source === 'CEPH_CONF' ? undefined : search.conf?.file
  const ofFile = file === undefined ? undefined : clusterNameOf(file)
  const cluster = ofFile === undefined ? { value: start, source: 'default' } : { value: ofFile, source: file! }
  return { cluster, ...search }
}

function metaVariables({ type, id, name }: ConfigEntity, cluster: string, env: Environment): Variables {
  const variables: Readonly<Record<string, () => string>> = {
    cluster: () => cluster,
    type: () => type,
    id: () => id,
    num: () => id,
    name: () => name,
    host: () => (env['NODE_NAME'] ?? hostname()).split('.', 1)[0]!,
    pid: () => env['PID'] ?? String(process.pid),
    home: () => env['HOME'] ?? homedir()
  }
  return { get: name => (Object.hasOwn(variables, name) ? variables[name]!() : undefined) }
}

/** The strongest source counts; within one, a key goes before a keyfile, and that before a keyring, as in Ceph. */
function resolveKey(values: ConfigValues): Ranked<KeySource> {
  const { option, value, source, rank } = values.strongest('key', 'keyfile', 'keyring') ?? NO_KEYRING
  if (option === 'key') return { value: inlineKey(value), source, rank }
  if (option === 'keyfile') return { value: { kind: 'keyfile', path: value }, source, rank }
  return { value: { kind: 'keyring', paths: splitPaths(value) }, source, rank }
}

const NO_KEYRING = { option: 'keyring', value: '', source: 'default', rank: 0 } as const

/** The strongest source that names monitors; within one the order is that of Ceph. */
function resolveMonitorSource(
  values: ConfigValues,
  conf: CephConf | undefined,
  tried: readonly string[]
): Ranked<MonitorSource> {
  const named = values.strongest('mon_host_override', 'mon_host', 'monmap')
  const srv = values.get('mon_dns_srv_name')
  const { source = 'default', rank = 0 } = srv ?? {}
  if (named !== undefined && named.rank >= rank) {
    if (named.option !== 'monmap') return { ...named, value: { kind: 'mon_host', text: named.value } }
    throw settingError(
      named.source,
      'monmap',
      `A monmap file is not supported: give the monitors as mon_host (${named.source})`
    )
  }
  const monitors = conf === undefined || rank > FILE ? [] : monitorsOfSections(conf, text => values.expand(text))
  if (monitors.length > 0) {
    return { value: { kind: 'mon_addr', monitors }, source: `${conf!.file} [mon.x]`, rank: FILE }
  }
  const srvName = srv?.value ?? DEFAULT_DNS_SRV_NAME
  return { value: { kind: 'dns_srv', srvName, advice: noMonitors(conf, tried) }, source, rank }
}

function noMonitors(conf: CephConf | undefined, tried: readonly string[]): string {
  const add = 'mon_host = ADDRESS[,ADDRESS…]'
  if (conf !== undefined) return `${conf.file} names no monitors: add "${add}" to its section [global]`
  const files = tried.length === 0 ? '' : ` (looked for ${tried.join(', ')})`
  return `There is no configuration file${files}: give the option monHost, or write one with "${add}" in a section [global]`
}

/** Undefined for any cluster: a source that is weaker than that of the monitors may speak of another one. */
function resolveFsid(values: ConfigValues, monitors: Ranked<unknown>): Sourced<string> | undefined {
  const { rank = 0 } = values.get('fsid') ?? {}
  return rank < monitors.rank ? undefined : values.parsed('fsid', 'a UUID of 36 characters', uuid)
}

/** @throws ConfigError when no method that this client speaks is left */
function resolveAuthMethods(
  values: ConfigValues,
  monitors: Ranked<unknown>,
  key: Ranked<unknown>
): Sourced<readonly AuthMethod[]> {
  const { option = 'auth_client_required', rank = 0 } = values.strongest('auth_supported', 'auth_client_required') ?? {}
  const known = (text: string): readonly AuthMethod[] | undefined => {
    const methods = splitList(text).filter(method => method === 'cephx' || method === 'none')
    return methods.length === 0 ? undefined : [...new Set(methods)]
  }
  const methods = values.parsed<readonly AuthMethod[]>(option, 'cephx, none or both', known)
  if (methods === undefined) return { value: ['cephx', 'none'], source: 'default' }
  // Whoever names monitors and a key means both, also beside the file of a cluster without authentication.
  const isOfOther = rank < Math.min(monitors.rank, key.rank) && !methods.value.includes('cephx')
  return isOfOther ? { ...methods, value: ['cephx', ...methods.value] } : methods
}

function warningsOf(overrides: readonly ConfigOverride[]): readonly string[] {
  const exposed = overrides.filter(
    ({ option, value, source }) => option === 'key' && value !== '' && source !== 'options'
  )
  return exposed.map(
    ({ source }) => `The key is given in ${source}, where other processes can see it: use a keyring or a keyfile`
  )
}

function uuid(text: string): string | undefined {
  try {
    return parseUuid(text)
  } catch (error) {
    if (CephError.isCephError(error)) return undefined
    throw error
  }
}
