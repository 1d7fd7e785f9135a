import { checksOf, fields } from '@cephwire/observe/json'
import { cut } from '../terminal/escape.js'
import { failed, joined, ok, skipped, warning } from './check.js'
import type { HealthCheck } from '@cephwire/observe/json'
import type { Answer, Answers } from './answers.js'
import type { Check, Trouble } from './check.js'

/** The checks that the monitors raise, muted or not. */
function raised(health: Answer): readonly HealthCheck[] {
  return 'value' in health ? checksOf({ checks: fields(health.value)['checks'] }) : []
}

/** One of these checks; undefined if it is not raised. */
export function healthCheck(health: Answer, code: string): HealthCheck | undefined {
  return raised(health).find(check => check.code === code)
}

/** The most details that are shown of one check. */
const MAX_DETAILS = 5
/** The longest text that is shown of one check. */
const MAX_TEXT = 512

export function detailsOf({ detail }: HealthCheck): readonly string[] {
  return detail.slice(0, MAX_DETAILS).map(text => cut(text, MAX_TEXT))
}

/** Other examinations report these. */
const elsewhere: ReadonlySet<string> = new Set(['MON_CLOCK_SKEW', 'MON_DOWN'])

/** Reports the health checks about monitors and keys. Others do not concern the connection. */
export function examineHealth({ health }: Pick<Answers, 'health'>): readonly Check[] {
  if (!('value' in health)) return [skipped('health', 'The cluster did not say')]
  const found = raised(health).filter(({ code, muted }) => /^(MON|AUTH)_/.test(code) && !elsewhere.has(code) && !muted)
  if (found.length === 0) return [ok('health', 'No warning about monitors or keys')]
  return found.map(check => (check.severity === 'HEALTH_ERR' ? failed : warning)('health', troubleOf(check)))
}

function troubleOf(check: HealthCheck): Trouble {
  const { code, message } = check
  const [meaning, advice] = Object.hasOwn(explanations, code) ? explanations[code]! : unexplained
  return { problem: cut(code), seen: cut(`${code}: ${message}`, MAX_TEXT), evidence: detailsOf(check), meaning, advice }
}

type Explanation = readonly [meaning: string, advice: readonly string[]]

const unexplained: Explanation = [
  'The monitors warn of this themselves.',
  ['Read what Ceph says of it:', '  https://docs.ceph.com/en/latest/rados/operations/health-checks/']
]

const weakKeys: Explanation = [
  'Keys of type aes are weaker than those of Tentacle.',
  ['Make a new key for each entity, and give it to its users:', '  ceph auth rotate ENTITY --key-type=aes256k']
]
const forbid = [
  'Whoever still has such a key is shut out then, client.admin too. When this names no entity with one any more:',
  '  ceph health detail',
  'forbid them:',
  '  ceph mon set auth_allowed_ciphers aes256k'
]
const STRICT = '  ceph config set mon auth_allow_insecure_global_id_reclaim false'
const disk = ['Free space on the host of the monitor:', '  df -h /var/lib/ceph/mon', '  ceph tell mon.ID compact']

const explanations: Readonly<Record<string, Explanation>> = {
  AUTH_INSECURE_GLOBAL_ID_RECLAIM: [
    'Old clients reclaim their global_id without a proof (CVE-2021-20288).',
    ['Upgrade the clients that the health detail names, then forbid it:', STRICT]
  ],
  AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED: [
    'The monitors still let old clients reclaim their global_id without a proof (CVE-2021-20288).',
    ['When no old clients are left:', STRICT]
  ],
  AUTH_INSECURE_CLIENT_KEY_TYPE: weakKeys,
  AUTH_INSECURE_SERVICE_KEY_TYPE: weakKeys,
  AUTH_INSECURE_SERVICE_TICKETS: [
    'Tickets for managers, OSDs and MDS daemons are sealed with keys of type aes.',
    ['When all daemons have Tentacle or newer:', '  ceph mon set auth_service_cipher aes256k']
  ],
  AUTH_EMERGENCY_CIPHERS_SET: [
    'The monitors take keys by mon_auth_emergency_allowed_ciphers of ceph.conf, and not as the cluster is set.',
    [
      'When everybody has a key that the cluster allows, remove the option on the hosts of the monitors, and restart them.'
    ]
  ],
  AUTH_INSECURE_KEYS_ALLOWED: ['Clients may still use keys of type aes.', forbid],
  AUTH_INSECURE_KEYS_CREATABLE: ['New keys may still be of type aes.', forbid],
  AUTH_BAD_CAPS: [
    'An entity has caps that cannot be parsed, so they have no effect.',
    ['Write them anew:', "  ceph auth caps ENTITY mon 'allow r' …"]
  ],
  MON_DISK_LOW: ['A monitor stops when its disk is full.', disk],
  MON_DISK_CRIT: ['A monitor stops when its disk is full, and this one is nearly full.', disk],
  MON_DISK_BIG: ['The store of a monitor is larger than it should be.', disk],
  MON_MSGR2_NOT_ENABLED: [
    'Monitors speak only msgr1, so nothing is encrypted.',
    ['Let them speak msgr2 too:', '  ceph mon enable-msgr2']
  ],
  MON_NETSPLIT: [
    'Some monitors cannot reach each other, while others reach both.',
    ['Check the network between the hosts that the health detail names.']
  ]
}

/** Checks whether the clocks of the monitors agree. The clock of a client does not matter. */
export function examineClocks({ timeSync, health }: Pick<Answers, 'timeSync' | 'health'>): Check {
  if (!('value' in timeSync)) return skipped('clocks', 'The cluster did not say')
  const off = Object.entries(fields(fields(timeSync.value)['time_skew_status'])).flatMap(([name, status]) => {
    const { health = 'HEALTH_OK', skew } = fields(status)
    return health === 'HEALTH_OK' ? [] : [`mon.${name} is ${Math.abs(Number(skew)).toFixed(3)} s off`]
  })
  const seen = off.length > 0 ? joined(off) : healthCheck(health, 'MON_CLOCK_SKEW')?.message
  if (seen === undefined) return ok('clocks', 'The clocks of the monitors agree')
  return warning('clocks', {
    problem: 'clock-skew',
    seen,
    meaning: 'Monitors whose clocks differ by more than 0.05 s lose the quorum again and again, and tickets end early.',
    advice: [
      'Synchronise the hosts of the monitors with the same time servers. Check each host:',
      '  systemctl enable --now chrony',
      '  chronyc tracking',
      'and look again after five minutes:',
      '  ceph time-sync-status'
    ]
  })
}
