import { formatAuthEntity } from '@cephwire/auth'
import { CephFeature, Errno, formatEntityAddrvec, formatEntityName, haveFeature } from '@cephwire/codec'
import {
  command,
  commandReply,
  monCommand,
  monCommandAck,
  monSubscribe,
  monSubscribeAck,
  SubscribeFlag
} from '@cephwire/messages'
import { CommandFlag, commandsOf } from '../command/command-table.js'
import { runCommand } from '../command/run-command.js'
import { monStatusJson } from './monitors.js'
import { onMessage } from './service.js'
import type { CommandHandler, CommandInit, CommandTable, SessionInfo } from '../command/command-table.js'
import type { CommandAnswer } from '../command/run-command.js'
import type { MonSession } from '../connection/mon-session.js'
import type { JsonValue } from '../format.js'
import type { ClusterState } from '../state/cluster-state.js'
import type { MessageHandler, Service } from './service.js'

const refusal = (errno: number, status: string): CommandAnswer => ({ code: -errno, status, output: new Uint8Array(0) })

/** Returns the version that a reply carries: the last one committed by the service that has run the command. */
function serviceVersion(state: ClusterState, cmd: readonly string[]): number {
  const service = /"prefix"\s*:\s*"([\w-]+)/.exec(cmd[0] ?? '')?.[1]
  if (service === 'log') return state.log.version
  if (service === 'config-key') return state.configKey.version
  return service === 'mds' || service === 'fs' ? state.fsmap.epoch : state.osdmap.epoch
}

/** MMonCommand → MMonCommandAck */
const handleCommand = onMessage(monCommand, (session, { fsid, cmd }, message) => {
  const { state, commands } = session.monitor.cluster
  const answer = ({ code, status, output }: CommandAnswer): void =>
    session.reply(
      message,
      monCommandAck,
      { version: BigInt(serviceVersion(state, cmd)), r: code, rs: status, cmd },
      output
    )
  if (fsid !== state.fsid) answer(refusal(Errno.EPERM, 'wrong fsid'))
  else run(session, commands, cmd, message.data, answer)
})

/** MCommand → MCommandReply: `ceph tell mon.a`. */
const handleTellCommand = onMessage(
  command,
  (session, { fsid, cmd }, message) => {
    const { state, tellCommands } = session.monitor.cluster
    const answer = ({ code, status, output }: CommandAnswer): void =>
      session.reply(message, commandReply, { r: code, rs: status }, output)
    if (fsid !== state.fsid) answer(refusal(Errno.EACCES, 'wrong fsid'))
    else if (!session.isCapable('mon', 'rwx')) answer(refusal(Errno.EACCES, 'insufficient caps'))
    else run(session, tellCommands, cmd, message.data, answer)
  },
  { anonymous: true }
)

function run(
  session: MonSession,
  table: CommandTable,
  cmd: readonly string[],
  input: Uint8Array,
  answer: (answer: CommandAnswer) => void
): void {
  if (isSilent(session, cmd)) return
  const { monitor } = session
  const { state, limits, monitors, inFlight } = monitor.cluster
  const { handlerTimeout, maxOutputBytes } = limits
  const request = {
    cluster: state,
    monitor,
    monitors: monitors(),
    caller: session,
    cmd,
    input: Buffer.from(input),
    signal: session.ended,
    handlerTimeout,
    maxOutputBytes
  }
  void inFlight.run(async () => {
    session.commandStarted(input.length)
    const result = await runCommand(table, request)
    session.commandEnded(input.length)
    answer(result)
  })
}

function isSilent({ faults }: MonSession, cmd: readonly string[]): boolean {
  const { silentCommands } = faults.current
  if (silentCommands === undefined) return false
  const prefix = /"prefix"\s*:\s*"([^"]*)"/.exec(cmd.join(''))?.[1] ?? ''
  return silentCommands.some(silent => prefix.startsWith(silent))
}

/** mon_subscribe_interval, in seconds */
const SUBSCRIBE_INTERVAL = 86_400

const subscribe = onMessage(monSubscribe, (session, { what, hostname }, message) => {
  if (hostname !== '') session.hostname = hostname
  let lasting = false
  for (const [name, { start, flags }] of what) {
    const onetime = (flags & SubscribeFlag.Onetime) !== 0
    if (name === 'osdmap' && session.osdEpoch > start) session.osdEpoch = 0
    session.subs.want(name, start, onetime)
    lasting ||= !onetime && session.subs.has(name)
  }
  if (lasting && !haveFeature(session.features, CephFeature.MON_STATEFUL_SUB)) {
    const { fsid } = session.monitor.cluster.state
    session.reply(message, monSubscribeAck, { interval: SUBSCRIBE_INTERVAL, fsid })
  }
})

/** Bytes of a subscription beside its name: length of the name, start and flags. */
const ITEM_BYTES = 13

const handleSubscribe: MessageHandler = {
  ...subscribe,
  handle(session, message) {
    const { maxSubscriptions, maxSubscriptionName } = session.monitor.cluster.limits
    // Others would have to wait while a hundred thousand names are read, of which the session could keep 64.
    if (message.front.length > maxSubscriptions * (maxSubscriptionName + ITEM_BYTES)) return
    subscribe.handle(session, message)
  }
}

/** Monitor: the messages with which clients reach every other service. */
export const requestService: Service = { messages: [handleCommand, handleTellCommand, handleSubscribe] }

const sessionJson = ({ name, entity, globalId, addrs, features, conMode, caps }: SessionInfo): JsonValue => ({
  name: formatEntityName(name),
  entity_name: formatAuthEntity(entity),
  addrs: formatEntityAddrvec(addrs),
  con_features: features,
  con_type: conMode,
  global_id: globalId,
  caps: { text: caps.text }
})

const tell = (name: string, help: string, handler: CommandHandler): CommandInit =>
  commandsOf('mon', 'r')(name, help, handler, CommandFlag.Tell)

/** The commands of `ceph tell mon.a`. */
export const tellCommands: readonly CommandInit[] = [
  tell('mon_status', 'report status of monitors', ({ cluster, monitor }) => ({
    output: monStatusJson(cluster, monitor)
  })),
  tell('sessions', 'list existing sessions', ({ monitor }) => ({ output: monitor.sessions.map(sessionJson) })),
  tell('version', 'show mon daemon version', ({ cluster }) => ({ output: { version: cluster.cephVersion } }))
]
