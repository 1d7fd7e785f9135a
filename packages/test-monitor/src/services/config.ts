import { Errno } from '@cephwire/codec'
import { AuthError, parseAuthEntity } from '@cephwire/auth'
import { MConfig, MGetConfig } from '@cephwire/messages'
import { commandsOf } from '../command/command-table.ts'
import { fail } from '../errors.ts'
import { formatTable, words } from '../format.ts'
import { optionNames } from './generated/option-names.ts'
import { onMessage } from './service.ts'
import type { AuthEntity } from '@cephwire/auth'
import type { CommandContext, CommandHandler, CommandResult } from '../command/command-table.ts'
import type { CheckSub } from './mon-session.ts'
import type { JsonValue } from '../format.ts'
import type { ConfigEntry } from '../state/config-state.ts'
import type { Service } from './service.ts'

/** Splits a config target such as `osd/class:ssd` into its section (`osd`) and mask (`class:ssd`). */
function splitTarget(who: string): { readonly section: string; readonly mask: string } {
  const [section = '', ...masks] = who.split('/')
  return { section, mask: masks.join('/') }
}

/**
 * Validates a config target and returns it.
 * @throws CommandError EINVAL if the target is invalid
 */
function checkTarget(who: string): string {
  if (!/^(global|(mon|mgr|osd|mds|client)(\.\S+)?)(\/[a-z]+:\S+)*$/.test(who)) {
    throw fail(Errno.EINVAL, `unrecognized config target '${who}'`)
  }
  return who
}

const types = words('global mon mgr osd mds client')

/** Compares config targets in the order of `config dump`: `global`, then each daemon type followed by its daemons. */
function compareTargets(a: string, b: string): number {
  const x = splitTarget(a).section
  const y = splitTarget(b).section
  const rank = (section: string): number => types.indexOf(section.split('.', 1)[0]!)
  return rank(x) - rank(y) || compare(x, y)
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b))

/** Returns the indentation of a section in `config dump`. More specific sections are indented further. */
function indentOf(section: string): string {
  if (section === 'global') return ''
  return section.includes('.') ? '    ' : '  '
}

/** Converts a config mask to its JSON fields. */
function maskJson(mask: string): Readonly<Record<string, string>> {
  const json: Record<string, string> = {}
  for (const part of mask.split('/').filter(part => part !== '')) {
    const colon = part.indexOf(':')
    const type = part.slice(0, colon)
    const value = part.slice(colon + 1)
    if (type === 'class') json['device_class'] = value
    else Object.assign(json, { location_type: type, location_value: value })
  }
  return json
}

/** Options flagged `no_mon_update`, which a client needs before it can contact a monitor. */
const notStored = ['mon_host', 'mon_host_override', 'mon_dns_srv_name', 'host', 'keyring', 'key', 'keyfile']

/** Normalizes an option name: `rbd cache` becomes `rbd_cache`. */
const optionName = (name: string): string => name.replace(/[ -]/g, '_')

/** Normalizes an option value. A single debug level `N` becomes `N/N`: the log level and the memory level. */
function optionValue(name: string, value: string): string {
  return name.startsWith('debug_') && /^\d+$/.test(value) ? `${value}/${value}` : value
}

/** Matches an option of a module that is packaged apart from the manager, so that the recorded names lack it. */
const UNRECORDED = /^mgr\/(cephadm|dashboard|diskprediction_local|k8sevents|mds_autoscaler|nvmeof|rgw|rook)\/./

let knownNames: ReadonlySet<string> | undefined

function checkKnown(name: string): string {
  knownNames ??= new Set(
    optionNames
      .trim()
      .split('\n')
      .flatMap(line => {
        const [start, ends] = line.split(':') as [string, string]
        return ends.split(' ').map(end => start + end)
      })
  )
  // The option of a module may be set for one manager, as `mgr/MODULE/MANAGER/OPTION`.
  if (UNRECORDED.test(name) || knownNames.has(name.replace(/^(mgr\/[^/]+\/)[^/]+\//, '$1'))) return name
  throw fail(Errno.EINVAL, `unrecognized config option '${name}'`)
}

function checkStored(name: string): string {
  if (!notStored.includes(name)) return name
  throw fail(Errno.EINVAL, `${name} is special and cannot be stored by the mon`)
}

const columns = words('WHO MASK LEVEL OPTION VALUE RO').map(heading => ({ heading, left: true }))

/**
 * Level reported for every option. The test monitor has no option schema, so it reports all options as advanced and
 * updatable at runtime.
 */
const LEVEL = 'advanced'

function formatEntries(entries: readonly ConfigEntry[], { indented }: { readonly indented: boolean }): string {
  const rows = entries.map(({ who, name, value }) => {
    const { section, mask } = splitTarget(who)
    return [(indented ? indentOf(section) : '') + section, mask, LEVEL, name, value, '']
  })
  return formatTable(columns, rows)
}

function dumpJson({ who, name, value }: ConfigEntry): JsonValue {
  const { section, mask } = splitTarget(who)
  return { section, name, value, level: LEVEL, can_update_at_runtime: true, mask, ...maskJson(mask) }
}

function parseWho(who: string): AuthEntity {
  try {
    return parseAuthEntity(who.includes('.') ? who : `${who}.-`)
  } catch (error) {
    if (error instanceof AuthError) throw fail(Errno.EINVAL, `unrecognized entity '${who}'`)
    throw error
  }
}

function get({ cluster, args, json }: CommandContext): CommandResult {
  const effective = cluster.config.effective(parseWho(args.string('who')))
  const key = args.string('key', undefined)
  if (key === undefined) {
    const entries = [...effective.values()].sort((a, b) => compare(a.name, b.name))
    return {
      output: json
        ? Object.fromEntries(entries.map(entry => [entry.name, getJson(entry)]))
        : formatEntries(entries, { indented: false })
    }
  }
  const name = checkStored(optionName(key))
  const value = name === 'fsid' ? cluster.fsid : effective.get(name)?.value
  if (value === undefined) throw fail(Errno.ENOENT, `unrecognized key '${key}'`)
  return { output: `${value}\n` }
}

function getJson({ who, value }: ConfigEntry): JsonValue {
  const { section, mask } = splitTarget(who)
  return { value, section, mask: maskJson(mask), can_update_at_runtime: true }
}

const set: CommandHandler = ({ cluster, args }) => {
  const name = args.string('name').replaceAll(' ', '_')
  if (!args.bool('force')) checkStored(checkKnown(name))
  cluster.config.set(checkTarget(args.string('who')), name, optionValue(name, args.string('value')))
  return {}
}

const remove: CommandHandler = ({ cluster, args }) => {
  cluster.config.remove(checkTarget(args.string('who')), args.string('name').replaceAll(' ', '_'))
  return {}
}

const dump: CommandHandler = ({ cluster, json }) => {
  const entries = [...cluster.config.entries].sort(
    (a, b) => compareTargets(a.who, b.who) || compare(a.name, b.name) || compare(a.who, b.who)
  )
  return { output: json ? entries.map(dumpJson) : formatEntries(entries, { indented: true }) }
}

/** Converts effective config entries to the values by option name that MConfig carries. */
const valuesOf = (effective: ReadonlyMap<string, ConfigEntry>): Map<string, string> =>
  new Map([...effective].map(([name, { value }]) => [name, value]))

/** Serves a `config` subscription: sends the peer's effective options if they have changed. */
const checkConfig: CheckSub = (session, { next }) => {
  const state = session.monitor.cluster.state.config
  if (next > state.version) return undefined
  const values = valuesOf(state.effective(session.entity, session.hostname))
  const text = JSON.stringify([...values].sort())
  if (text !== session.configSent) {
    session.configSent = text
    session.send(MConfig, { config: values })
  }
  return state.version
}

/** Handles MGetConfig: replies with the effective options of an entity. As in Ceph, the location of an OSD is not looked up. */
const handleGetConfig = onMessage(MGetConfig, (session, { name, host }, message) => {
  session.reply(message, MConfig, { config: valuesOf(session.monitor.cluster.state.config.effectiveAt(name, host)) })
})

const WHO = 'name=who,type=CephString'
const NAME = 'name=name,type=CephString'
const write = commandsOf('config', 'rw')

/** Counterpart of Ceph's ConfigMonitor: the centralized configuration database. */
export const configService: Service = {
  commands: [
    write(
      `config set ${WHO} ${NAME} name=value,type=CephString name=force,type=CephBool,req=false`,
      'set an option in the configuration database',
      set
    ),
    write(`config rm ${WHO} ${NAME}`, 'remove an option from the configuration database', remove),
    commandsOf('config', 'r')(
      `config get ${WHO} name=key,type=CephString,req=false`,
      'show the effective options of an entity',
      get
    ),
    commandsOf('mon', 'r')('config dump', 'dump the configuration database', dump)
  ],
  messages: [handleGetConfig],
  subscriptions: [{ names: ['config'], topic: 'config', service: undefined, check: checkConfig }]
}
