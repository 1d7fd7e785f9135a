/*
  The commands that operator.test.ts sends to Ceph and to the test monitor. The cluster has four OSDs on one host, and the pool
  `data` with eight PGs of size 3. Each script starts where the one before has ended.
*/
import type { Health, PgList } from '@cephwire/commands/results'
import type { Release } from '@cephwire/testing/ceph'

export interface Step {
  readonly prefix: string
  readonly args: object
  /** Returns the part of the output that is compared. Default: all of it. */
  readonly compare?: (output: string) => unknown
  /** First release with another text or output than Pacific. From that release on, only the errno is compared. */
  readonly differsSince?: Release
}

const format = 'json'
const step = (prefix: string, args: object = {}, compare?: Step['compare']): Step => ({
  prefix,
  args,
  ...(compare && { compare })
})
const reworded = (step: Step): Step => ({ ...step, differsSince: 'reef' })
/** Ceph 20.2.4 overlooks each PG whose last OSD is not among those to stop. */
const okToStop = (args: object): Step => ({ ...step('osd ok-to-stop', args), differsSince: 'tentacle' })

const pgsOf = (output: string): NonNullable<PgList['pg_stats']> => (JSON.parse(output) as PgList).pg_stats ?? []
const pgs = (prefix: string, args: object = {}): Step =>
  step(prefix, { ...args, format }, output =>
    pgsOf(output).map(pg => [pg.pgid, pg.state, pg.up, pg.up_primary, pg.acting, pg.acting_primary].join(' '))
  )
const pgFields = (output: string): unknown => pgsOf(output).map(pg => [Object.keys(pg), Object.keys(pg.stat_sum)])[0]
/** Returns the heading of the table of PGs, and the cells that say where each PG is. */
const pgTable = (output: string): unknown =>
  output
    .split('\n')
    .filter(line => /^(PG|\d)/.test(line))
    .map(line => line.split(/ +/).filter((_, i) => line.startsWith('PG') || [0, 9, 13, 14].includes(i)))

const flagsCheck = step(
  'health',
  { detail: 'detail', format },
  output => (JSON.parse(output) as Health).checks['OSD_FLAGS']
)
const rule = (kind: string, name: string, args: object = {}): Step => step(`osd crush rule ${kind}`, { name, ...args })
const create = (pool: string, args: object = {}): Step => step('osd pool create', { pool, pg_num: 1, size: 3, ...args })
const remove = (pool: string): Step => step('osd pool rm', { pool, pool2: pool, yes_i_really_really_mean_it: true })
const get = (pool: string, name: string, args: object = {}): Step => step('osd pool get', { pool, var: name, ...args })
const application = (verb: string, args: object): Step =>
  step(`osd pool application ${verb}`, { pool: 'data', ...args })
const range = (blocklistop: string, addr: string): Step => step('osd blocklist', { range: 'range', blocklistop, addr })

/** Sets each `NAME=VALUE` of a pool, and reads it back as text and as JSON. */
const settings = (pool: string, pairs: string): Step[] =>
  pairs
    .trim()
    .split(/\s+/)
    .flatMap(pair => {
      const [name = '', val] = pair.split('=')
      return [step('osd pool set', { pool, var: name, val }), get(pool, name), get(pool, name, { format })]
    })
const refused = (pool: string, pairs: string): Step[] =>
  settings(pool, pairs).filter(({ prefix }) => prefix === 'osd pool set')

export const operatorScripts = {
  'listing PGs': [
    pgs('pg ls'),
    reworded(step('pg ls', { format }, pgFields)),
    reworded(step('pg ls', {}, pgTable)),
    pgs('pg ls', { pool: 1, states: ['clean', 'down'] }),
    step('pg ls', { states: ['inconsistent'] }),
    step('pg ls', { states: ['unknown'], format }),
    step('pg ls', { states: ['bad'] }),
    step('pg ls', { pool: 9 }),
    pgs('pg ls-by-osd', { osd: 0 }),
    step('pg ls-by-osd', { osd: 9 }),
    pgs('pg ls-by-primary', { osd: 1, pool: 1 }),
    pgs('pg ls-by-pool', { poolstr: 'data' }),
    step('pg ls-by-pool', { poolstr: 'none' })
  ],
  'taking OSDs away': [
    step('osd find', { id: 1 }, output => ({ ...(JSON.parse(output) as object), container_name: undefined })),
    step('osd find', { id: 9 }),
    ...[['0'], ['osd.0', '1'], ['all'], ['9'], ['x']].flatMap(ids => [
      okToStop({ ids }),
      step('osd safe-to-destroy', { ids }),
      step('osd safe-to-destroy', { ids, format })
    ]),
    okToStop({ ids: ['0'], max: 3, format: 'json-pretty' }),
    step('osd out', { ids: ['0', '9'] }),
    step('osd out', { ids: ['osd.0', 'x'] }),
    pgs('pg ls'),
    step('osd safe-to-destroy', { ids: ['0'] }),
    step('osd safe-to-destroy', { ids: ['0', '1'] }),
    // Two OSDs are too few for three replicas.
    step('osd out', { ids: ['1'] }),
    pgs('pg ls'),
    step('osd safe-to-destroy', { ids: ['1'] }),
    step('osd in', { ids: ['all'] }),
    step('osd in', { ids: ['0'] }),
    pgs('pg ls'),
    step('osd set', { key: 'noup' }),
    step('osd down', { ids: ['3', '9'] }),
    step('osd down', { ids: ['3'] }),
    pgs('pg ls'),
    step('pg ls-by-osd', { osd: 3 }),
    okToStop({ ids: ['2'] }),
    step('osd safe-to-destroy', { ids: ['3'] }),
    step('osd safe-to-destroy', { ids: ['2', '3'], format }),
    step('osd unset', { key: 'noup' })
  ],
  'device classes and the flags of groups': [
    step('osd crush set-device-class', { class: 'fast', ids: ['0', 'osd.1', '2', '9'] }),
    step('osd crush set-device-class', { class: 'fast', ids: ['0'] }),
    step('osd crush set-device-class', { class: 'slow', ids: ['0'] }),
    step('osd set-group', { flags: 'noout,noin', who: ['osd.0', '1', 'default', 'fast'] }),
    step('osd set-group', { flags: 'bad', who: ['0'] }),
    step('osd set-group', { flags: 'noout', who: ['nowhere'] }),
    step('osd set-group', { flags: 'nodown', who: ['9', 'nowhere', '2'] }),
    flagsCheck,
    step('osd unset-group', { flags: 'noin', who: ['0', 'default'] }),
    flagsCheck,
    step('osd unset-group', { flags: 'noout,noin,nodown', who: ['all', 'default'] }),
    flagsCheck,
    step('osd unset-group', { flags: 'noout,noin', who: ['default', 'fast'] }),
    flagsCheck
  ],
  'CRUSH rules': [
    rule('create-replicated', 'fast', { root: 'default', type: 'osd', class: 'fast' }),
    rule('create-replicated', 'fast', { root: 'default', type: 'host' }),
    rule('create-replicated', 'hosts', { root: 'default', type: 'host' }),
    rule('create-replicated', 'bad', { root: 'none', type: 'host' }),
    rule('create-replicated', 'bad', { root: 'default', type: 'none' }),
    rule('create-replicated', 'bad', { root: 'default', type: 'host', class: 'none' }),
    rule('create-simple', 'simple', { root: 'default', type: 'host', mode: 'indep' }),
    rule('create-erasure', 'coded'),
    rule('create-erasure', 'coded'),
    rule('create-erasure', 'bad', { profile: 'none' }),
    ...['hosts', 'simple', 'coded'].map(name => reworded(rule('dump', name))),
    create('placed', { rule: 'fast' }),
    get('placed', 'crush_rule'),
    step('pg ls-by-pool', { poolstr: 'placed', format }, output => pgsOf(output).map(({ up }) => up.toSorted())),
    create('bad', { rule: 'none' }),
    reworded(create('bad', { rule: 'coded' })),
    reworded(rule('rm', 'fast')),
    ...refused('placed', 'crush_rule=coded').map(reworded),
    ...settings('placed', 'crush_rule=none crush_rule=hosts'),
    rule('rm', 'fast'),
    rule('rm', 'fast'),
    rule('create-simple', 'again', { root: 'default', type: 'osd' }),
    step('osd crush rule ls'),
    remove('placed')
  ],
  'the applications of pools': [
    application('set', { app: 'rbd', key: 'k', value: 'v' }),
    application('enable', { app: 'rbd' }),
    ...[{ key: 'k' }, { key: 'a' }, { key: 'all' }, { key: 'k'.repeat(129) }, { key: 'k', value: 'all' }].map(args =>
      application('set', { app: 'rbd', value: 'v', ...args })
    ),
    ...[{}, { app: 'rbd' }, { app: 'rgw' }, { app: 'rbd', key: 'k' }, { app: 'rbd', key: 'z' }].map(args =>
      application('get', { ...args, format })
    ),
    application('disable', { app: 'rbd' }),
    application('disable', { app: 'rbd', yes_i_really_mean_it: true }),
    application('disable', { app: 'rbd', yes_i_really_mean_it: true }),
    step('osd pool application get')
  ],
  'the settings of pools': [
    create('tuned', { target_size_ratio: 0.2 }),
    get('tuned', 'target_size_ratio'),
    get('tuned', 'target_size_ratio', { format }),
    ...settings(
      'tuned',
      `target_size_ratio=0.2 target_size_ratio=0 pg_autoscale_bias=1.1 compression_required_ratio=0.7 scrub_min_interval=1234567.25
      target_size_bytes=10G compression_min_blob_size=8Ki csum_max_block=64K csum_type=crc32c compression_mode=force
      compression_mode=unset fingerprint_algorithm=sha256 dedup_chunk_algorithm=fastcdc dedup_tier=data dedup_cdc_chunk_size=16384
      recovery_priority=-3 pg_num_min=1 pg_num_max=4 pg_num=1 size=2 min_size=2 bulk=true`
    ),
    ...refused(
      'tuned',
      `pgp_num_actual=1 pg_num=8 pg_num_min=2 recovery_priority=11 pg_autoscale_bias=1001 compression_required_ratio=2
      scrub_min_interval=x csum_type=md5 dedup_tier=none allow_ec_overwrites=true fast_read=1
      hit_set_count=1`
    ),
    ...refused('tuned', 'target_size_bytes=1x').map(reworded),
    create('shards', { pool_type: 'erasure' }),
    ...settings('shards', 'allow_ec_overwrites=true allow_ec_overwrites=false fast_read=1 min_size=1 min_size=2'),
    get('shards', 'crush_rule'),
    get('shards', 'erasure_code_profile'),
    remove('tuned'),
    remove('shards')
  ],
  'options and blocklist ranges': [
    step('config set', { who: 'osd/host:a', name: 'osd_max_scrubs', value: '2' }),
    step('config-key dump', { key: 'config/osd/' }),
    step('config rm', { who: 'osd/host:a', name: 'osd_max_scrubs' }),
    step('config-key dump', { key: 'config/osd/' }),
    range('add', '10.1.0.0/16'),
    range('add', '10.1.0.0:5/16'),
    range('add', '10.1.0.0/33'),
    step('osd blocklist ls'),
    step('osd blocklist ls', { format }),
    range('rm', '10.1.0.0/16'),
    range('rm', '10.1.0.0/16'),
    step('osd blocklist ls')
  ]
} as const satisfies Readonly<Record<string, readonly Step[]>>
