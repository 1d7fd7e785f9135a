import { AuthMethod, AuthMethodRejectedError } from '@cephwire/auth'
import { errnoName } from '@cephwire/codec'
import { conModeName } from '@cephwire/messenger'
import { failed, ok, skipped, warning, cipherName, errorCode, joined, reason } from './check.js'
import { TENTACLE } from './mon-status.js'
import { isAuthenticated } from './probe.js'
import { isReached, losesPackets } from './reachability.js'
import type { Credentials, MsMode } from '@cephwire/mon-client'
import type { Check, Trouble } from './check.js'
import type { KnownCluster } from './mon-status.js'
import type { ClusterView, Probe } from './probe.js'

/** The client. */
interface Asker {
  /** `client.admin` */
  readonly name: string
  readonly credentials: Credentials | undefined
  readonly msMode: MsMode
  /** The cluster that it looks for. */
  readonly fsid: string | undefined
}

const EACCES = -13
const ENOTSUP = -95
/** EAGAIN, EBUSY, ETIMEDOUT: the monitor cannot decide yet. */
const NOT_YET: readonly number[] = [-11, -16, -110]

/** Whether a monitor accepts connections but authenticates nobody, as without a quorum. */
export function isUndecided(probe: Probe): boolean {
  if (!isReached(probe) || isAuthenticated(probe) || losesPackets(probe)) return false
  const { error, silent } = probe
  if (error instanceof AuthMethodRejectedError) return NOT_YET.includes(error.errno)
  return silent || errorCode(error) === 'ERR_CEPH_MSGR_FAULT'
}

/** Checks whether the monitors accept the client's credentials. */
export function examineAuthentication(probes: readonly Probe[], view: ClusterView, asker: Asker): Check {
  const { credentials, name } = asker
  const refusal = probes.map(({ error }) => error).find(isRefusal)
  if (credentials === undefined) {
    if (view.authenticated.length === 0) return skipped('authentication', `There is no key to show for ${name}`)
    return warning('authentication', {
      problem: 'key-not-needed',
      seen: 'The monitors take clients without a key',
      meaning: 'The cluster uses no authentication, but this client is configured for cephx.',
      advice: ['In section [global] of ceph.conf:', '  auth_client_required = none']
    })
  }
  if (view.authenticated.length > 0) {
    const method = view.authenticated[0]!.method
    const others = probes.filter(({ error }) => isRefusal(error)).map(({ target }) => target.text)
    const but = others.length === 0 ? '' : `, but not at ${joined(others)}: perhaps a monitor of another cluster`
    return ok('authentication', `${name} logs in with method ${method}${but}`)
  }
  const [fsid, ...others] = view.fsids
  if (
    refusal !== undefined &&
    asker.fsid !== undefined &&
    fsid !== undefined &&
    others.length === 0 &&
    fsid !== asker.fsid
  ) {
    return skipped('authentication', `The monitors refuse ${name}: they are of another cluster`)
  }
  if (refusal !== undefined) return failed('authentication', refusalTrouble(refusal, probes, view, asker))
  const broken = probes.find(
    probe => isReached(probe) && probe.phase.includes('AUTH') && !isUndecided(probe) && !losesPackets(probe)
  )
  if (broken !== undefined && broken.error !== undefined && errorCode(broken.error) !== 'ERR_CEPH_MSGR_CON_MODE') {
    return failed('authentication', {
      problem: 'broken-authentication',
      seen: `${broken.target.text}: ${reason(broken.error)}`,
      meaning:
        'The monitor did not prove that it knows the key: something on the way changes the bytes, or it is an impostor.',
      advice: ['Check that this is the right host, then fetch the key again:', `  ceph auth get ${name}`]
    })
  }
  return skipped('authentication', 'No monitor got that far')
}

function isRefusal(error: unknown): error is AuthMethodRejectedError {
  return error instanceof AuthMethodRejectedError && !NOT_YET.includes(error.errno)
}

function refusalTrouble(
  error: AuthMethodRejectedError,
  probes: readonly Probe[],
  { cluster }: ClusterView,
  { name, credentials }: Asker
): Trouble {
  if (error.errno === ENOTSUP) return methodTrouble(error, name)
  if (error.errno !== EACCES) {
    return {
      problem: 'refused',
      seen: `${name} is refused with ${errnoName(error.errno)}`,
      meaning: 'The monitors give no other reason.',
      advice: ['Their logs say more:', '  journalctl -u ceph-mon@ID']
    }
  }
  const refusals = probes.filter(({ error }) => isRefusal(error))
  if (refusals.some(({ error }) => (error as AuthMethodRejectedError).keyProven)) return capsTrouble(name)
  const type = credentials?.key?.type
  if (type !== undefined && cluster?.ciphers?.includes(type) === false) return keyTypeTrouble(type, cluster, name)
  // On msgr1 a monitor shows that the key is right, even if it lacks caps.
  const mayLackCaps = !refusals.some(({ protocol }) => protocol === 'msgr1')
  const reasons = [
    'the key is wrong',
    `there is no ${name} in this cluster`,
    ...(mayLackCaps ? ['it has no caps for mon'] : []),
    ...(type !== undefined && cluster === undefined ? [`the cluster takes no keys of type ${cipherName(type)}`] : [])
  ]
  return {
    problem: 'wrong-key',
    seen: `The monitors refuse ${name} with EACCES`,
    meaning: `They do not say why: ${reasons.slice(0, -1).join(', ')} or ${reasons.at(-1)!}.`,
    advice: [
      'On a host where you are client.admin, compare it with the key in the cluster:',
      `  ceph auth get ${name}`,
      'and save that key to the keyring:',
      `  ceph auth get ${name} -o KEYRING`
    ]
  }
}

/** A key of a type that the monitors do not take. */
function keyTypeTrouble(type: number, { ciphers = [], release }: KnownCluster, name: string): Trouble {
  const taken = ciphers[0]!
  const trouble = {
    problem: 'key-type',
    seen: `The key is of type ${cipherName(type)}, the monitors take ${joined(ciphers.map(cipherName))}`
  }
  const save = `  ceph auth get ${name} -o KEYRING`
  if (release < TENTACLE) {
    return {
      ...trouble,
      meaning: 'Ceph has such keys since Tentacle (20), so this one is of another cluster.',
      advice: ['Fetch the key that the cluster has:', save]
    }
  }
  const emergency = [
    'If client.admin gets in nowhere, let its key in again: write this to [mon] in ceph.conf on the hosts of the monitors, and restart them:',
    '  mon_auth_emergency_allowed_ciphers = aes,aes256k'
  ]
  return {
    ...trouble,
    meaning: 'The monitors refuse every key of this type, also if it is the right one.',
    advice: [
      `On a host where client.admin gets in, fetch the key that the cluster has now. If it begins with ${KEY_BEGINS[taken]}, it will do:`,
      save,
      'Otherwise make a new one. Everybody who uses the old one needs it, too:',
      `  ceph auth rotate ${name} --key-type=${cipherName(taken)} -o KEYRING`,
      ...(name === 'client.admin' ? emergency : [])
    ]
  }
}

/** The type is the beginning of a key in base64. */
const KEY_BEGINS: Readonly<Record<number, string>> = { 1: 'AQ', 2: 'Ag' }

/** An entity without caps for mon gets the same errno as a wrong key. */
function capsTrouble(name: string): Trouble {
  return {
    problem: 'no-mon-caps',
    seen: `The key of ${name} is right, but the monitors refuse it with EACCES`,
    meaning: 'The entity has no caps for mon. Every client needs some.',
    advice: [
      'Look at its caps and add mon (name all of them: this replaces the old ones):',
      `  ceph auth get ${name}`,
      `  ceph auth caps ${name} mon 'allow r' …`
    ]
  }
}

function methodTrouble({ method, allowedMethods }: AuthMethodRejectedError, name: string): Trouble {
  const wantsKey = !allowedMethods.includes(AuthMethod.None) && method !== AuthMethod.Cephx
  const wanted = wantsKey ? 'cephx' : 'none'
  return {
    problem: 'auth-method',
    seen: `The monitors do not take authentication ${method === AuthMethod.Cephx ? 'cephx' : 'none'}`,
    meaning: `They want ${wanted}${wantsKey ? ', which is a key' : ''}.`,
    advice: [
      'In section [global] of ceph.conf:',
      `  auth_client_required = ${wanted}`,
      ...(wantsKey ? [`and a keyring with the key of ${name}:`, '  cephwire -k KEYRING …'] : [])
    ]
  }
}

/** Checks whether client and monitors have agreed on a connection mode. */
export function examineMode(probes: readonly Probe[], { msMode, credentials }: Asker): Check {
  const refused = probes.find(({ error }) => errorCode(error) === 'ERR_CEPH_MSGR_CON_MODE')
  if (refused !== undefined) return failed('connection-mode', modeTrouble(reason(refused.error), msMode))
  const lacking = probes.find(({ error }) => errorCode(error) === 'ERR_CEPH_MSGR_FEATURES')
  if (lacking !== undefined) {
    return failed('connection-mode', {
      problem: 'features',
      seen: `${lacking.target.text}: ${reason(lacking.error)}`,
      meaning: 'The cluster and this program have no common version of the protocol.',
      advice: ['Upgrade the older of the two.']
    })
  }
  if (msMode === 'secure' && credentials !== undefined && !credentials.methods.includes('cephx')) {
    return failed('connection-mode', {
      problem: 'secure-needs-cephx',
      seen: 'Mode secure, and authentication none',
      meaning: 'Without cephx there is no key to encrypt with.',
      advice: ['Allow crc:', '  cephwire --ms-mode prefer-secure …']
    })
  }
  const ready = probes.filter(isAuthenticated)
  const used = ['first', 'fallback'].map(use => ready.filter(({ target }) => target.use === use))
  const [first = []] = used.filter(({ length }) => length > 0)
  const modes = [...new Set(first.map(({ protocol, conMode }) => `${conModeName(conMode!)} on ${protocol!}`))]
  return modes.length === 0
    ? skipped('connection-mode', 'No monitor got that far')
    : ok('connection-mode', joined(modes))
}

function modeTrouble(seen: string, msMode: MsMode): Trouble {
  const allowed = /The peer allows (\w+)/.exec(seen)?.[1]
  const mode = allowed === 'secure' ? 'secure' : allowed === 'crc' ? 'crc' : 'prefer-secure'
  const option = mode === 'prefer-secure' ? 'secure crc' : mode
  return {
    problem: 'mode-refused',
    seen,
    meaning: `This client asks for mode ${msMode}, and the monitors (ms_mon_service_mode) do not take it.`,
    advice: [
      'Ask for what they take:',
      `  cephwire --ms-mode ${mode} …`,
      'or for good, in section [global] of ceph.conf:',
      `  ms_mon_client_mode = ${option}`
    ]
  }
}
