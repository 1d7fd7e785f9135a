import { AuthMethodRejectedError } from '@cephwire/auth'
import { errorCode, failed, ok, reason, shellWord, skipped, warning } from './check.js'
import { monitorAt } from './probe.js'
import { bastionAdvice, proxyErrorOf, unreachableThroughProxy } from './proxy.js'
import type { Check, Trouble } from './check.js'
import type { ClusterView, Probe } from './probe.js'

/** Phases that only a monitor reaches. */
const GREETED = /^(AUTH|SESSION|READY|PING|MAUTH|MONMAP|DONE)/

/** Whether a monitor has answered in the right protocol, even if it refused the client later. */
export function isReached(probe: Probe): boolean {
  if (errorCode(probe.error) === 'ERR_CEPH_MSGR_FEATURES') return true
  return GREETED.test(probe.phase) && !isOtherAddress(probe)
}

/** A monitor on msgr2 closes the connection without a reason if the client expects another address. */
function isOtherAddress({ error, phase, silent }: Probe): boolean {
  const code = errorCode(error)
  return code === 'ERR_CEPH_MSGR_PEER' || (code === 'ERR_CEPH_MSGR_FAULT' && phase === 'SESSION_CONNECTING' && !silent)
}

/** Whether a monitor that was reached gives no session, for another reason than a refusal. */
export function isBroken({ error, silent }: Probe): boolean {
  if (error === undefined || error instanceof AuthMethodRejectedError) return false
  return silent || !/MODE|FEATURES/.test(errorCode(error))
}

/**
 * Whether a monitor answers until its first answer of more than a kilobyte is due. Without a quorum it answers these, too:
 * AUTH_DONE after the proof of the key, and a ping.
 */
export function losesPackets({ silent, phase }: Probe): boolean {
  return silent && (phase === 'PING' || phase.endsWith('_MORE'))
}

/** Why a monitor that was reached gives no session. */
export function brokenTrouble(probe: Probe, name = 'ID'): Trouble {
  const { error, silent, phase, target } = probe
  const status = `  ceph daemon ${shellWord(`mon.${name}`)} mon_status`
  if (losesPackets(probe)) {
    const ping = (bytes: number): string => `  ping -M do -s ${bytes} ${target.addr.host}`
    return {
      problem: 'packets-lost',
      seen: 'small answers of the monitor arrive, the first large one does not',
      meaning:
        'Something between the hosts drops large packets: an interface, a switch, a tunnel or a VPN with a smaller MTU.',
      advice: [
        'Compare the MTU of all that lies between, and see which packets get through (1500 and 9000 bytes):',
        '  ip link',
        ping(1472),
        ping(8972),
        'Set the MTU of both hosts to what gets through. If everything does, the monitor hangs. On its host:',
        status
      ]
    }
  }
  return {
    problem: 'no-session',
    seen: `speaks ${versionOf(probe)} but gives no session: ${silent ? `silent in ${phase}` : reason(error)}`,
    meaning: 'It is outside the quorum or overloaded, or something in between breaks the connection.',
    advice: ['Look at the monitor on its host:', status]
  }
}

/** The monitors of the configuration that are not in the monmap, by their names there. */
export function strangersOf(probes: readonly Probe[], { cluster, fsids }: ClusterView): ReadonlySet<string> {
  const isKnown = ({ target }: Probe): boolean => monitorAt(cluster, target.text) !== undefined
  // If one address of a monitor is in the monmap, its others were only guesses.
  const known = new Set(probes.filter(isKnown).map(({ target }) => target.monitor))
  const all = cluster === undefined || fsids.length !== 1 ? [] : probes.filter(probe => !isReached(probe))
  return new Set(all.map(({ target }) => target.monitor).filter(monitor => !known.has(monitor)))
}

/** Reports each address. */
export function examineAddresses(probes: readonly Probe[], view: ClusterView): readonly Check[] {
  const reached = new Set(probes.filter(isReached).map(({ target }) => target.monitor))
  const works = probes.some(({ phase, target }) => phase === 'DONE' && target.use !== 'never')
  const strangers = strangersOf(probes, view)
  return probes.map(probe => {
    const { text: subject, use, monitor, guessed } = probe.target
    const name = monitorAt(view.cluster, subject)?.name
    if (isReached(probe)) {
      if (use === 'first' && isBroken(probe) && works) {
        return failed('monitor', { subject, ...brokenTrouble(probe, name) })
      }
      const time = probe.silent ? '' : `, ${probe.millis} ms`
      return ok('monitor', `${name === undefined ? 'a monitor' : `mon.${name}`} speaks ${versionOf(probe)}${time}`, {
        subject
      })
    }
    if (proxyErrorOf(probe) !== undefined) return skipped('monitor', 'The proxy cannot be used', { subject })
    const trouble = { subject, ...troubleOf(probe, name) }
    if (use === 'never') return skipped('monitor', `${trouble.seen}; not used in this mode`, { subject })
    if (guessed && reached.has(monitor) && otherVersionOf(probe) !== undefined) {
      return skipped('monitor', trouble.seen, { subject })
    }
    if (use === 'fallback') return skipped('monitor', `${trouble.seen}; only a fallback`, { subject })
    if (works && strangers.has(monitor)) {
      return skipped('monitor', `${trouble.seen}; no monitor of the cluster has this address`, { subject })
    }
    // A monitor that has this address in the monmap listens there: then a firewall refuses.
    const isOff = systemCode(probe.error) === 'ECONNREFUSED' && name === undefined
    return reached.has(monitor) && isOff
      ? warning('monitor', { ...trouble, ...onlyLegacy })
      : failed('monitor', trouble)
  })
}

const versionOf = ({ protocol, target }: Probe): string =>
  protocol ?? (target.addr.type === 'legacy' ? 'msgr1' : 'msgr2')

const onlyLegacy = {
  problem: 'msgr2-off',
  meaning: 'This monitor speaks msgr1 alone: no encryption, and newer clients of the kernel may refuse it.',
  advice: ['Let the monitors speak msgr2 too:', '  ceph mon enable-msgr2']
}

/** The unit that runs a monitor is called otherwise in containers. */
const cephadm = (name: string): string => `(with cephadm: ceph-FSID@mon.${name})`

function systemCode(error: unknown): string | undefined {
  return (error as { readonly cause?: NodeJS.ErrnoException } | undefined)?.cause?.code
}

/** Why no monitor was reached at an address. */
function troubleOf(probe: Probe, name = 'ID'): Trouble {
  const { error, silent, phase, target } = probe
  const seen = reason(error)
  const listener = `  ss -ltnp 'sport = ${target.addr.port}'`
  const onHost = [`  systemctl status ${shellWord(`ceph-mon@${name}`)}`, listener]
  const hasNoBanner = phase.startsWith('BANNER') && (silent || errorCode(error) === 'ERR_CEPH_MSGR_FAULT')
  if (probe.isProxied && (phase === 'CONNECTING' || hasNoBanner)) {
    return unreachableThroughProxy(probe, seen.replace(/^Cannot connect: /, ''))
  }
  if (phase === 'CONNECTING') return notConnected(probe, name, onHost)
  const otherVersion = otherVersionOf(probe)
  if (otherVersion !== undefined) return otherVersion
  if (silent) {
    return {
      problem: 'silent',
      seen: 'accepts the connection and sends nothing',
      meaning: 'The monitor hangs, or a firewall or proxy accepts the connection in its place.',
      advice: [`On its host, check what listens there and whether it runs ${cephadm(name)}:`, ...onHost]
    }
  }
  if (errorCode(error) === 'ERR_CEPH_MSGR_BANNER') {
    return {
      problem: 'no-monitor',
      seen,
      meaning: 'Another program is listening on this port.',
      advice: [
        'Correct the port in mon_host: 3300 for msgr2, 6789 for msgr1. What listens there, on the host:',
        listener
      ]
    }
  }
  if (/expected a mon/.test(seen)) {
    return {
      problem: 'other-daemon',
      seen,
      meaning: 'It is another daemon of Ceph, not a monitor.',
      advice: ['Correct the port in mon_host: 3300 for msgr2, 6789 for msgr1.']
    }
  }
  if (isOtherAddress(probe)) {
    return {
      problem: 'other-address',
      seen: /reached/.test(seen) ? seen : 'the monitor closes the connection when it reads the address',
      meaning:
        'The monitor has another address of its own: this one is a forwarded port, or belongs to another network.',
      advice: [...(probe.isProxied ? [] : bastionAdvice), 'Use the address that the cluster lists:', '  ceph mon dump']
    }
  }
  return {
    problem: 'broken-greeting',
    seen,
    meaning:
      'The connection ends before the greeting: another program listens there, or something in between closes it.',
    advice: ['On its host, check what listens there:', listener]
  }
}

/** The trouble of a port that speaks the other protocol, as its banner shows. */
function otherVersionOf({ error, target }: Probe): Trouble | undefined {
  const speaks = /speaks (msgr[12])/.exec(reason(error))?.[1]
  if (speaks === undefined) return undefined
  const { host, port } = target.addr
  const at = host.includes(':') ? `[${host}]` : host
  const [right, wrong, usual] = speaks === 'msgr1' ? ['v1', 'v2', 3300] : ['v2', 'v1', 6789]
  const enable = ['If the monitor has no other port, turn on msgr2:', '  ceph mon enable-msgr2']
  return {
    problem: `${right}-port`,
    seen: `speaks ${speaks}, and ${wrong} was asked`,
    meaning: `The monitor is up, but this is its ${right} port.`,
    advice: [
      `Write the address with its own protocol, or the ${wrong} port (${usual} as a rule):`,
      `  mon_host = ${right}:${at}:${port}`,
      ...(speaks === 'msgr1' ? enable : [])
    ]
  }
}

function notConnected({ error, silent, millis, target }: Probe, name: string, onHost: readonly string[]): Trouble {
  const { host, port } = target.addr
  const code = systemCode(error)
  const tries = [`  ping ${host}`, `  nc -vz ${host} ${port}`]
  if (silent || code === 'ETIMEDOUT') {
    return {
      problem: 'timeout',
      seen: `no answer in ${millis} ms`,
      meaning: 'The host is down, has another address now, or a firewall drops packets to this port.',
      advice: ['Check whether the host is up and the port is open:', ...tries, ...bastionAdvice]
    }
  }
  if (code === 'ECONNREFUSED') {
    return {
      problem: 'refused',
      seen: 'connection refused',
      meaning:
        'The host is up, and nothing listens on this port: the monitor is down, or the port is wrong. Some firewalls refuse in the same way.',
      advice: [`Start the monitor on its host ${cephadm(name)}, or correct mon_host:`, ...onHost]
    }
  }
  const seen = reason(error).replace(/^Cannot connect: /, '')
  if (code === 'EHOSTUNREACH' || code === 'EHOSTDOWN') {
    return {
      problem: 'host-unreachable',
      seen,
      meaning: 'The host is down, or its firewall rejects the connection, as firewalld does.',
      advice: [
        'Check whether the host is up:',
        ...tries,
        'If it is, open the ports of the monitor there:',
        '  firewall-cmd --permanent --add-service=ceph-mon && firewall-cmd --reload',
        ...bastionAdvice
      ]
    }
  }
  return {
    problem: 'unreachable',
    seen,
    meaning: 'This host has no route to that address, or may not connect there.',
    advice: ['Check the route, and the firewall of this host:', `  ip route get ${host}`, ...bastionAdvice]
  }
}
