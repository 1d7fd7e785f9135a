import { CodecError, Errno, formatEntityAddr, formatUtime, parseEntityAddr, utimeFromMillis } from '@cephwire/codec'
import { CommandFlag, commandsOf } from '../../command/command-table.js'
import { fail } from '../../errors.js'
import { formatJson } from '../../format.js'
import type { CommandContext, CommandHandler, CommandInit, CommandResult } from '../../command/command-table.js'
import type { Service } from '../service.js'

/** mon_osd_blocklist_default_expire */
const DEFAULT_EXPIRE_SECONDS = 3600

/**
 * Of a client, whichever protocol it speaks: `1.2.3.4:0/123`.
 *
 * @throws CommandError −22
 */
function parseClientAddr(text: string): string {
  try {
    return formatEntityAddr({ ...parseEntityAddr(text), type: 'any' })
  } catch (error) {
    if (error instanceof CodecError) throw fail(Errno.EINVAL, `unable to parse address ${text}`)
    throw error
  }
}

function add({ cluster, args }: CommandContext, addr: string): CommandResult {
  const seconds = args.number('expire', DEFAULT_EXPIRE_SECONDS)
  const until = utimeFromMillis(cluster.time.millis() + seconds * 1000)
  cluster.osdmap.blocklistAdd(addr, until)
  return { status: `blocklisting ${addr} until ${formatUtime(until)} (${Number(seconds.toPrecision(6))} sec)` }
}

/** @param op the argument that says what to do */
const change =
  (op: string): CommandHandler =>
  context => {
    if (context.args.has('range')) throw fail(Errno.ENOTSUP, 'a test monitor shuts out no ranges of addresses')
    const addr = parseClientAddr(context.args.string('addr'))
    if (context.args.string(op) === 'add') return add(context, addr)
    const removed = context.cluster.osdmap.blocklistRemove(addr)
    return { status: removed ? `un-blocklisting ${addr}` : `${addr} isn't blocklisted` }
  }

/** In JSON it is two lists behind each other, one of addresses and one of ranges, as the monitors since Pacific send them. */
const list: CommandHandler = ({ cluster, json, format }) => {
  const entries = [...cluster.osdmap.blocklist].map(([addr, time]) => ({ addr, until: formatUtime(time) }))
  const pretty = format === 'json-pretty'
  return {
    status: `listed ${entries.length} entries`,
    output: json
      ? formatJson(entries, { pretty }) + formatJson([], { pretty })
      : entries.map(({ addr, until }) => `${addr} ${until}\n`).join('')
  }
}

const clear: CommandHandler = ({ cluster: { osdmap } }) => {
  osdmap.blocklistClear()
  return { status: ' removed all blocklist entries' }
}

const ADDR = 'name=addr,type=CephEntityAddr name=expire,type=CephFloat,range=0.0,req=false'
const RANGE = 'name=range,type=CephString,goodchars=[range],req=false '
const read = commandsOf('osd', 'r')
const write = commandsOf('osd', 'rw')

/** @param name before Octopus the list had another name, which clients still use */
function commandsNamed(name: string, range: string, flags: number, help = 'the old spelling'): CommandInit[] {
  const op = `${name}op`
  const add = `osd ${name} ${range}name=${op},type=CephChoices,strings=add|rm ${ADDR}`
  return [
    write(add, flags === 0 ? 'keeps a client out, or lets it in again' : help, change(op), flags),
    read(`osd ${name} ls`, flags === 0 ? 'who is kept out' : help, list, flags),
    write(`osd ${name} clear`, flags === 0 ? 'lets everybody in again' : help, clear, flags)
  ]
}

/** OSDMonitor: clients that the osdmap shuts out. */
export const blocklistService: Service = {
  commands: [
    ...commandsNamed('blocklist', RANGE, CommandFlag.None),
    ...commandsNamed('blacklist', '', CommandFlag.Deprecated)
  ]
}
