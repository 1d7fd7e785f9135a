import { Errno } from '@cephwire/codec'
import { AuthError, parseAuthEntity } from '@cephwire/auth'
import { config, getConfig } from '@cephwire/messages'
import { commandsOf } from '../command/command-table.js'
import { fail } from '../errors.js'
import { formatTable, words } from '../format.js'
import { onMessage } from './service.js'
import type { AuthEntity } from '@cephwire/auth'
import type { CommandContext, CommandHandler, CommandResult } from '../command/command-table.js'
import type { CheckSub } from '../connection/mon-session.js'
import type { JsonValue } from '../format.js'
import type { ConfigEntry } from '../state/config-state.js'
import type { Service } from './service.js'

/** Who a value is for: `osd/class:ssd` → section osd, mask class:ssd. */
function splitTarget(who: string): { readonly section: string; readonly mask: string } {
  const [section = '', ...masks] = who.split('/')
  return { section, mask: masks.join('/') }
}

/** @throws CommandError −22 when the text is not a target */
function checkTarget(who: string): string {
  if (!/^(global|(mon|mgr|osd|mds|client)(\.\S+)?)(\/[a-z]+:\S+)*$/.test(who)) {
    throw fail(Errno.EINVAL, `unrecognized config target '${who}'`)
  }
  return who
}

const types = words('global mon mgr osd mds client')

/** Global comes first, then each type with its daemons. */
function compareTargets(a: string, b: string): number {
  const [x, y] = [splitTarget(a).section, splitTarget(b).section]
  const rank = (section: string): number => types.indexOf(section.split('.', 1)[0]!)
  return rank(x) - rank(y) || compare(x, y)
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b))

/** Narrower sections are indented more. */
function indentOf(section: string): string {
  if (section === 'global') return ''
  return section.includes('.') ? '    ' : '  '
}

/** The parts of a mask in JSON. */
function maskJson(mask: string): Readonly<Record<string, string>> {
  const json: Record<string, string> = {}
  for (const part of mask.split('/').filter(part => part !== '')) {
    const colon = part.indexOf(':')
    const [type, value] = [part.slice(0, colon), part.slice(colon + 1)]
    if (type === 'class') json['device_class'] = value
    else Object.assign(json, { location_type: type, location_value: value })
  }
  return json
}

/** Options that a client needs before it can ask a monitor: flag no_mon_update. */
const notStored = ['mon_host', 'mon_host_override', 'mon_dns_srv_name', 'host', 'keyring', 'key', 'keyfile']

/** `rbd cache` is rbd_cache. */
const optionName = (name: string): string => name.replace(/[ -]/g, '_')

/** A debug option has two levels: one for the log and one for memory. */
function optionValue(name: string, value: string): string {
  return name.startsWith('debug_') && /^\d+$/.test(value) ? `${value}/${value}` : value
}

function checkStored(name: string): string {
  if (!notStored.includes(name)) return name
  throw fail(Errno.EINVAL, `${name} is special and cannot be stored by the mon`)
}

const columns = words('WHO MASK LEVEL OPTION VALUE RO').map(heading => ({ heading, left: true }))

/** The monitor does not know the options, so it reports all as advanced and changeable at runtime. */
const LEVEL = 'advanced'

function formatEntries(entries: readonly ConfigEntry[], indented: boolean): string {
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
        : formatEntries(entries, false)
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
  const name = checkStored(optionName(args.string('name')))
  cluster.config.set(checkTarget(args.string('who')), name, optionValue(name, args.string('value')))
  return {}
}

const remove: CommandHandler = ({ cluster, args }) => {
  cluster.config.remove(checkTarget(args.string('who')), optionName(args.string('name')))
  return {}
}

const dump: CommandHandler = ({ cluster, json }) => {
  const entries = [...cluster.config.entries].sort(
    (a, b) => compareTargets(a.who, b.who) || compare(a.name, b.name) || compare(a.who, b.who)
  )
  return { output: json ? entries.map(dumpJson) : formatEntries(entries, true) }
}

/** The values of a message, by option. */
const valuesOf = (effective: ReadonlyMap<string, ConfigEntry>): Map<string, string> =>
  new Map([...effective].map(([name, { value }]) => [name, value]))

/** Sends the options of the peer when they have changed. */
const checkConfig: CheckSub = (session, { next }) => {
  const state = session.monitor.cluster.state.config
  if (next > state.version) return undefined
  const values = valuesOf(state.effective(session.entity, session.hostname))
  const text = JSON.stringify([...values].sort())
  if (text !== session.configSent) {
    session.configSent = text
    session.send(config, { config: values })
  }
  return state.version
}

/** MGetConfig: the options of an entity. */
const handleGetConfig = onMessage(getConfig, (session, { name, host }, message) => {
  session.reply(message, config, { config: valuesOf(session.monitor.cluster.state.config.effective(name, host)) })
})

const WHO = 'name=who,type=CephString'
const NAME = 'name=name,type=CephString'
const write = commandsOf('config', 'rw')

/** ConfigMonitor: the central configuration. */
export const configService: Service = {
  commands: [
    write(
      `config set ${WHO} ${NAME} name=value,type=CephString name=force,type=CephBool,req=false`,
      'sets an option in the central configuration',
      set
    ),
    write(`config rm ${WHO} ${NAME}`, 'removes an option from the central configuration', remove),
    commandsOf('config', 'r')(`config get ${WHO} name=key,type=CephString,req=false`, 'the options of an entity', get),
    commandsOf('mon', 'r')('config dump', 'the central configuration', dump)
  ],
  messages: [handleGetConfig],
  subscriptions: [{ names: ['config'], topic: 'config', service: undefined, check: checkConfig }]
}
