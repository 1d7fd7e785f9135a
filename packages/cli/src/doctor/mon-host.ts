import { ConfigError, DnsError, resolveMonitors } from '@cephwire/mon-client'
import { configMessage, isInvalidOption } from '../errors.js'
import { failed, ok, warning, count, source, address } from './check.js'
import type { DnsSrvOptions, NamedMonitor, ResolvedConfig, MsMode } from '@cephwire/mon-client'
import type { EntityAddr } from '@cephwire/codec'
import type { Check, Trouble } from './check.js'

/** Finds the addresses of the monitors, in mon_host, in sections of ceph.conf or in DNS. */
export async function examineMonHost(
  config: ResolvedConfig,
  dns: DnsSrvOptions
): Promise<{ readonly checks: readonly Check[]; readonly monitors: readonly NamedMonitor[] }> {
  const from = source(config.sources['monitors'])
  try {
    const { monitors, errors } = await resolveMonitors(config, dns)
    const addresses = monitors.flatMap(({ addrs }) => addrs)
    const where = config.monitorSource.kind === 'dns_srv' ? `DNS SRV ${config.monitorSource.srvName}` : from
    const found = ok('mon-host', `${count(addresses.length, 'address')} to try, from ${where}`)
    const lost = errors.map(error => warning('mon-host', unresolved(error, from)))
    const isUsable = targetsOf(monitors, config.msMode).some(({ use }) => use !== 'never')
    return { checks: [isUsable ? found : failed('mon-host', wrongProtocol(config, where)), ...lost], monitors }
  } catch (error) {
    return { checks: [failed('mon-host', trouble(error, config, from, dns.signal))], monitors: [] }
  }
}

function wrongProtocol({ msMode }: ResolvedConfig, where: string): Trouble {
  const [needed, example] = msMode === 'legacy' ? ['msgr1', 'v1:10.0.0.1:6789'] : ['msgr2', 'v2:10.0.0.1:3300']
  return {
    problem: 'mon-host-protocol',
    seen: `No ${needed} address, from ${where}`,
    meaning: `In mode ${msMode}, a client connects only to ${needed} addresses.`,
    advice: [`Give the ${needed} addresses of the monitors:`, `  mon_host = ${example}`]
  }
}

function trouble(error: unknown, config: ResolvedConfig, from: string, signal: AbortSignal | undefined): Trouble {
  if (signal?.aborted === true) {
    return {
      problem: 'dns-timeout',
      seen: `The names of ${from} were not resolved in time`,
      meaning: 'The DNS server of this host does not answer.',
      advice: ['Check the servers in /etc/resolv.conf, or give addresses instead of names:', '  mon_host = 10.0.0.1']
    }
  }
  if (error instanceof DnsError) {
    return config.monitorSource.kind === 'dns_srv'
      ? { ...unresolved(error, from), problem: 'srv-missing', advice: srvAdvice(error) }
      : unresolved(error, from)
  }
  if (!(error instanceof ConfigError || isInvalidOption(error))) throw error
  if (config.monitorSource.kind === 'dns_srv') {
    return {
      problem: 'mon-host-missing',
      seen: `${nowhere(config)}, and DNS has no record for ${config.monitorSource.srvName}`,
      meaning: 'The addresses of the monitors are not configured.',
      advice: [
        'Give them on the command line:',
        '  cephwire -m ADDRESS,ADDRESS …',
        'or in section [global] of /etc/ceph/ceph.conf:',
        '  mon_host = ADDRESS,ADDRESS'
      ]
    }
  }
  return {
    problem: 'mon-host-malformed',
    seen: `${configMessage(error)}, from ${from}`,
    meaning: 'These are not addresses of monitors.',
    advice: [
      'Write them like this:',
      '  mon_host = 10.0.0.1,10.0.0.2',
      '  mon_host = [v2:10.0.0.1:3300,v1:10.0.0.1:6789]'
    ]
  }
}

function nowhere({ confFile }: ResolvedConfig): string {
  return confFile === undefined ? 'There is no configuration file and no -m' : `${confFile} has no mon_host`
}

function unresolved(error: DnsError, from: string): Trouble {
  return {
    problem: 'name-unresolved',
    seen: error.message.replace(/: check .*$/, ''),
    meaning: `A name of ${from} has no address on this host.`,
    advice: ['Correct the name, or give addresses instead of names. How this host resolves it:', ...lookups(error)]
  }
}

const lookups = ({ names }: DnsError): readonly string[] => names.slice(0, 3).map(name => `  getent hosts ${name}`)

function srvAdvice({ names }: DnsError): readonly string[] {
  return [
    'Correct mon_dns_srv_name, or add records to DNS, one for each monitor:',
    ...names.slice(0, 1).map(name => `  ${name} 3600 IN SRV 10 60 3300 MONITOR`),
    'What there is:',
    ...names.slice(0, 1).map(name => `  dig +short SRV ${name}`)
  ]
}

/** One address to try. */
export interface Target {
  readonly addr: EntityAddr
  /** The address as in mon_host. */
  readonly text: string
  /** A name that is the same for all addresses of one monitor. */
  readonly monitor: string
  /** Whether mon_host does not say which protocol the address is for. */
  readonly guessed: boolean
  /** Whether clients in this mode try the address first, only if the monitor has no other, or never. */
  readonly use: 'first' | 'fallback' | 'never'
}

/** All different addresses. */
export function targetsOf(monitors: readonly NamedMonitor[], msMode: MsMode): readonly Target[] {
  // An address without protocol and port is two monitors in the configuration: `noname-a` and `noname-a-legacy`.
  const nameOf = ({ name }: NamedMonitor): string => name.replace(/-legacy$/, '')
  const targets = new Map<string, Target>()
  for (const monitor of new Set(monitors.map(nameOf))) {
    const same = monitors.filter(other => nameOf(other) === monitor)
    const addrs = same.flatMap(({ addrs }) => addrs)
    for (const addr of addrs) {
      const text = address(addr)
      if (addr.host === '' || targets.has(text)) continue
      targets.set(text, { addr, text, monitor, guessed: same.length > 1, use: useOf(addr, addrs, msMode) })
    }
  }
  return [...targets.values()]
}

function useOf({ type }: EntityAddr, all: readonly EntityAddr[], msMode: MsMode): Target['use'] {
  if (msMode === 'legacy') return type === 'legacy' ? 'first' : 'never'
  if (type !== 'legacy') return 'first'
  if (msMode === 'crc' || msMode === 'secure') return 'never'
  return all.some(({ type }) => type === 'msgr2') ? 'fallback' : 'first'
}
