import { promises as fs } from 'node:fs'
import { CephError, parseEntityAddr } from '@cephwire/codec'
import { within } from '../abort.js'
import { checkCall } from '../call-options.js'
import { ConfigError, DnsError, invalidArgument } from '../errors.js'
import { parseMonHost, resolveMonHost } from './mon-host.js'
import { NamedMonitors, resolveNames, systemLookup } from './monitors.js'
import type { OptionKinds } from '@cephwire/internal'
import type { CephConf } from './ceph-conf.js'
import type { MonHostCandidate, ResolvedMonitors } from './mon-host.js'
import type { Lookup, NamedMonitor } from './monitors.js'

/** Where the monitors are; names are not resolved here. */
export type MonitorSource =
  /** Text for `parseMonHost`. */
  | { readonly kind: 'mon_host'; readonly text: string }
  /** From sections `[mon.x]`. */
  | { readonly kind: 'mon_addr'; readonly monitors: readonly NamedMonitor[] }
  /** For `resolveDnsSrv`. When DNS has none either, `advice` says what to add, and where. */
  | { readonly kind: 'dns_srv'; readonly srvName: string; readonly advice: string }

/**
 * The monitors to try first, with the names of hosts resolved.
 *
 * @throws TypeError for an invalid `monHost` option; ConfigError when nothing names a monitor, with what to add where; DnsError when names are given and none can
 * be resolved; the signal's reason when it is aborted
 */
export async function resolveMonitors(
  config: { readonly monitorSource: MonitorSource; readonly sources: Readonly<Record<string, string>> },
  options: DnsSrvOptions = {}
): Promise<ResolvedMonitors> {
  checkCall(options, dnsSrvOptions, 'resolveMonitors')
  const source = config.monitorSource
  switch (source.kind) {
    case 'mon_host': {
      const { lookup, signal } = options
      return resolveMonHost(parseSetting(source.text, config.sources['monitors']), { lookup, signal })
    }
    case 'mon_addr':
      return { monitors: source.monitors, errors: [] }
    case 'dns_srv':
      try {
        return await resolveDnsSrv(source.srvName, options)
      } catch (error) {
        // Only if the caller asked for DNS is this an error of DNS.
        if (!(error instanceof DnsError) || config.sources['monitors'] !== 'default') throw error
        throw new ConfigError(`${source.advice} (${error.message})`, { option: 'mon_host', cause: error })
      }
  }
}

/** Parses `mon_host`. A syntax error is a TypeError if the text is from the caller's options. */
function parseSetting(text: string, source: string | undefined): readonly MonHostCandidate[] {
  try {
    return parseMonHost(text)
  } catch (error) {
    throw source === 'options' && error instanceof ConfigError ? invalidArgument('mon_host', error.message) : error
  }
}

/*
  Monitors as sections of ceph.conf          src/mon/MonMap.cc, init_with_config_file()
    [mon.a]
    mon addr = 10.0.0.1:6789
*/

/**
 * The monitors that sections `[mon.x]` name; one without an address is left out, as Ceph does.
 *
 * @param expand replaces metavariables
 * @throws ConfigError when an address cannot be read
 */
export function monitorsOfSections(conf: CephConf, expand: (text: string) => string): readonly NamedMonitor[] {
  const monitors = new NamedMonitors()
  for (const section of conf.sections) {
    const name = section.startsWith('mon.') ? section.slice('mon.'.length) : ''
    const sections = [section, 'mon', 'global']
    const line = name === '' ? undefined : conf.lookup(sections, 'mon_addr')
    if (line === undefined) continue
    const addr = parseMonAddr(expand(line.value), conf.file, line.line)
    // This is an old option: addresses without a type are msgr1.
    monitors.addAmbiguous(name, addr, numberOf(conf, sections, 'mon_priority'), numberOf(conf, sections, 'mon_weight'))
  }
  return monitors.list
}

function parseMonAddr(text: string, file: string, line: number): ReturnType<typeof parseEntityAddr> {
  try {
    const addr = parseEntityAddr(text, 'legacy')
    if (addr.type !== 'none') return addr
  } catch (error) {
    if (!CephError.isCephError(error)) throw error
  }
  throw new ConfigError('Expected an IP address as "mon addr", such as 10.0.0.1:6789', {
    file,
    line,
    option: 'mon_addr'
  })
}

function numberOf(conf: CephConf, sections: readonly string[], option: string): number {
  const line = conf.lookup(sections, option)
  if (line === undefined) return 0
  if (/^\d{1,5}$/.test(line.value) && Number(line.value) <= 0xffff) return Number(line.value)
  throw new ConfigError(`Expected a number up to 65535 as ${option}`, { file: conf.file, line: line.line, option })
}

/*
  Monitors from DNS                          src/mon/MonMap.cc init_with_dns_srv(), src/common/dns_resolve.cc
    _ceph-mon._tcp.example.com. SRV priority weight port target
*/

/** One SRV record. */
export interface SrvRecord {
  /** The target's name. */
  readonly name: string
  readonly port: number
  readonly priority: number
  readonly weight: number
}

/** Gives the SRV records of a name; rejects, or gives none, when there are none. */
type ResolveSrv = (name: string) => Promise<readonly SrvRecord[]>

export interface DnsSrvOptions {
  /** Default: DNS. */
  readonly resolveSrv?: ResolveSrv
  /** All addresses of a record's target. Default: the system's resolver. */
  readonly lookup?: Lookup
  /** Text of resolv.conf, for the domains to search. Errors are ignored. Default: /etc/resolv.conf. */
  readonly readResolvConf?: () => Promise<string>
  readonly signal?: AbortSignal
}

const dnsSrvOptions = {
  resolveSrv: 'function',
  lookup: 'function',
  readResolvConf: 'function',
  signal: 'signal'
} as const satisfies OptionKinds<DnsSrvOptions>

/** mon_dns_srv_name, taken apart. */
interface DnsSrvName {
  readonly service: string
  /** '' when the search domains of the system are to be tried. */
  readonly domain: string
}

/** Default of mon_dns_srv_name. */
export const DEFAULT_DNS_SRV_NAME = 'ceph-mon'

/** `ceph-mon_example.com` → service `ceph-mon`, domain `example.com`. */
export function parseDnsSrvName(text: string): DnsSrvName {
  const cut = text.indexOf('_')
  return cut === -1 ? { service: text, domain: '' } : { service: text.slice(0, cut), domain: text.slice(cut + 1) }
}

/** The search domains of resolv.conf: the last `search` or `domain` line counts. */
export function searchDomains(resolvConf: string): readonly string[] {
  let domains: string[] = []
  for (const line of resolvConf.split('\n')) {
    const [keyword, ...words] = line.split(/[#;]/, 1)[0]!.trim().split(/\s+/)
    if (keyword === 'search') domains = words
    else if (keyword === 'domain') domains = words.slice(0, 1)
  }
  return domains.map(domain => domain.replace(/\.$/, '')).filter(domain => domain !== '')
}

/**
 * Asks DNS for monitors. Without a domain, those of resolv.conf are tried in order, then the bare name: Node's resolver
 * does not search.
 *
 * @param srvName mon_dns_srv_name, such as `ceph-mon` or `ceph-mon_example.com`
 * @throws DnsError when no monitor is found; the signal's reason when it is aborted
 */
export async function resolveDnsSrv(
  srvName = DEFAULT_DNS_SRV_NAME,
  options: DnsSrvOptions = {}
): Promise<ResolvedMonitors> {
  const { lookup = systemLookup, signal } = options
  const records = await findRecords(parseDnsSrvName(srvName), options)
  const answers = await resolveNames(
    records.map(record => record.name),
    lookup,
    signal
  )
  const monitors = new NamedMonitors()
  const taken = new Set<string>()
  for (const { name, port, priority, weight } of records) {
    for (const host of answers.get(name)?.hosts ?? []) {
      const addr = { type: 'any', nonce: 0, host, port } as const
      monitors.addAmbiguous(unused(name.split('.', 1)[0]!, taken), addr, priority, weight)
    }
  }
  const errors = [...answers.values()].flatMap(({ error }) => (error === undefined ? [] : [error]))
  if (monitors.list.length > 0) return { monitors: monitors.list, errors }
  const names = records.map(record => record.name)
  throw new DnsError('None of the monitors that DNS names has an address: check the records', { names, errors })
}

/** A target may have several addresses, and two records. */
function unused(label: string, taken: Set<string>): string {
  let name = label
  for (let n = 2; taken.has(name); n++) name = `${label}-${n}`
  taken.add(name)
  return name
}

async function findRecords({ service, domain }: DnsSrvName, options: DnsSrvOptions): Promise<readonly SrvRecord[]> {
  const { resolveSrv: resolve = systemResolveSrv, readResolvConf = systemResolvConf, signal } = options
  const bare = `_${service}._tcp`
  const suffixes = domain === '' ? [...searchDomains(await readResolvConf().catch(() => '')), ''] : [domain]
  const names = suffixes.map(suffix => (suffix === '' ? bare : `${bare}.${suffix}`))
  const errors: unknown[] = []
  for (const name of names) {
    try {
      // The target "." says that the service is not there (RFC 2782); Node gives it as ''.
      const found = (await within(resolve(name), signal)).filter(({ name }) => name !== '' && name !== '.')
      if (found.length > 0) return found.toSorted(byPriority)
    } catch (error) {
      signal?.throwIfAborted()
      errors.push(error)
    }
  }
  throw new DnsError(`DNS has no monitors at ${names.join(', ')}`, { names, errors })
}

function byPriority(a: SrvRecord, b: SrvRecord): number {
  return (
    a.priority - b.priority || b.weight - a.weight || (a.name < b.name ? -1 : a.name > b.name ? 1 : a.port - b.port)
  )
}

async function systemResolveSrv(name: string): Promise<readonly SrvRecord[]> {
  const { resolveSrv } = await import('node:dns/promises')
  return resolveSrv(name)
}

function systemResolvConf(): Promise<string> {
  return fs.readFile('/etc/resolv.conf', 'utf8')
}
