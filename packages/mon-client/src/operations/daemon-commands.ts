import { CephFeature, haveFeature } from '@cephwire/codec'
import { NIL_UUID, toBytes } from '@cephwire/codec/internal'
import { OsdState } from '@cephwire/maps'
import { decodeFront, encodeMessage, MCommand, MMgrCommand, MMgrCommandReply } from '@cephwire/messages'
import { MonSessionError } from '../errors.js'
import { commandReplyOf, commandRequest, encodeTell, prepareCommand } from './command.js'
import { openDedicatedConnection, withFreshNonce, withOverrides } from '../session/mon-connection.js'
import { nextOf } from '../subscriptions/watcher.js'
import { daemonsOf } from '../daemons/connection.js'
import { allMds, mdsIn, osdIn, primaryIn, withActiveMgr } from '../daemons/locate.js'
import { mdsCommandConnector, throwIfSessionOpen } from '../daemons/mds.js'
import { mgrSessionOf } from '../daemons/mgr-session.js'
import { parseTellTarget, parseTellWildcard, withPgid } from './tell-target.js'
import { tellDaemon } from './tell-daemon.js'
import { NO_MGR, DaemonProgress } from '../daemons/progress.js'
import type { OsdMap } from '@cephwire/maps'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { ClientContext } from '../context.js'
import type { MonTimeoutInit } from '../errors.js'
import type { CommandOptions, CommandReply, MonCommand, PreparedCommand, TellOptions } from './command.js'
import type { WaitOptions } from '../call-options.js'
import type { Request } from '../requests/request.js'
import type { TimeoutCause } from '../requests/timeout-cause.js'
import type { ConnectToOptions } from '../daemons/connection.js'
import type { ActiveMgr, Daemon } from '../daemons/locate.js'
import type { MgrContext } from '../daemons/mgr-session.js'
import type { TellTarget, TellWildcard } from './tell-target.js'

export { connectToMds } from '../daemons/mds.js'

export type CommandContext = MgrContext & Pick<ClientContext, 'monmaps' | 'service' | 'hold' | 'loadMonConfig'>

type DaemonTarget = Exclude<TellTarget, { readonly type: 'mon' }>

/** Sends MCommand to a manager, an OSD or an MDS. */
export async function tellOtherDaemon(
  context: CommandContext,
  target: DaemonTarget,
  cmd: MonCommand,
  options: TellOptions
): Promise<CommandReply> {
  const prepared = prepareCommand(cmd, options.input)
  const command = target.type === 'pg' ? withPgid(prepared, target.id) : prepared
  const operation = `tell ${nameOf(target)} ${command.prefix}`
  const encode = (): OutgoingMessage => encodeTell(context.monmaps.monmap.fsid, command, options.input)
  if (target.type === 'mgr') return toActiveMgr(context, target.id, operation, command, encode, options)
  const caps = target.type === 'mds' ? 'mds r' : 'osd r'
  const progress = new DaemonProgress()
  const explain = (): TimeoutCause | undefined => context.explainer.explain({ operation, hints: { caps }, attempts: 0 })
  const locate = (signal: AbortSignal): Promise<Daemon> => locateIn(context, target, signal)
  const run = (signal: AbortSignal): Promise<CommandReply> =>
    tellDaemon(
      { ...command, operation, locate, encode, resend: options.resend },
      target.type === 'mds' ? mdsCommandConnector(context) : daemonsOf(context),
      progress,
      signal
    )
  return context.calls.withTimeout(operation, options, run, timeoutHandler(options, progress, explain))
}

/** Sends a cluster command to the active manager. Implements rados_mgr_command(). */
export function commandMgr(
  context: CommandContext,
  cmd: MonCommand,
  options: CommandOptions,
  since = context.clock.now()
): Promise<CommandReply> {
  const session = mgrSessionOf(context)
  const { json, prefix, line } = prepareCommand(cmd, options.input)
  const input = options.input === undefined ? undefined : toBytes(options.input)
  const request: Request<CommandReply> = {
    ...options,
    since,
    operation: `mgr command ${prefix}`,
    inputBytes: input?.length ?? 0,
    encode: tid => {
      // A nil fsid marks a cluster command rather than a "tell". Managers before Octopus support only MCommand.
      const type = haveFeature(session.features, CephFeature.SERVER_OCTOPUS) ? MMgrCommand : MCommand
      const message = { ...encodeMessage(type, { fsid: NIL_UUID, cmd: [json] }), tid }
      return input === undefined ? message : { ...message, data: input }
    },
    replyType: MMgrCommandReply.type,
    timeoutHints: {},
    decode: reply => commandReplyOf(decodeFront(MMgrCommandReply, reply), reply.data, { json, prefix, line })
  }
  const { requests, monmaps } = context
  return session.run(request, () => requests.run({ ...commandRequest(monmaps.monmap.fsid, cmd, options), since }))
}

async function toActiveMgr(
  context: CommandContext,
  name: string,
  operation: string,
  prepared: PreparedCommand,
  encode: () => OutgoingMessage,
  options: TellOptions
): Promise<CommandReply> {
  const progress = new DaemonProgress()
  let known: ActiveMgr | undefined
  const explain = (): TimeoutCause | undefined =>
    known?.map?.available === false
      ? NO_MGR
      : context.explainer.explain({ operation, hints: { caps: 'mon r' }, attempts: 0 })
  const run = (signal: AbortSignal): Promise<CommandReply> =>
    withActiveMgr(daemonsOf(context).maps.mgrMaps(), name, signal, mgr => {
      known = mgr
      const command = {
        ...prepared,
        operation,
        locate: (signal: AbortSignal) => mgr.locate(signal),
        encode,
        replaced: (signal: AbortSignal) => mgr.replaced(signal),
        resend: options.resend
      }
      return tellDaemon(command, daemonsOf(context), progress, signal)
    })
  return context.calls.withTimeout(operation, options, run, timeoutHandler(options, progress, explain))
}

/**
 * Returns the timeout handler of a tell command. The handler returns the error details, or `wait` to extend the
 * timeout.
 */
function timeoutHandler(
  { waitForReply = false }: TellOptions,
  progress: DaemonProgress,
  explain: () => TimeoutCause | undefined
): () => Partial<MonTimeoutInit> | 'wait' {
  let wasAwaitingReply = false
  return () => {
    const isAwaitingReply = waitForReply && progress.stage === 'sent'
    // If the connection dropped in the meantime, allow one more full timeout to deliver the command again.
    const waits = isAwaitingReply || wasAwaitingReply
    wasAwaitingReply = isAwaitingReply
    return waits ? 'wait' : progress.timeoutDetails(explain)
  }
}

async function locateIn(
  context: CommandContext,
  target: Exclude<DaemonTarget, { readonly type: 'mgr' }>,
  signal: AbortSignal
): Promise<Daemon> {
  const { maps } = daemonsOf(context)
  switch (target.type) {
    case 'osd':
      return osdIn(await maps.osdMap(signal), target.id)
    case 'pg':
      return primaryIn(await maps.osdMap(signal), target.id)
    case 'mds':
      return mdsIn(await maps.fsMap(signal), target.id)
  }
}

function nameOf({ type, id }: DaemonTarget): string {
  if (type === 'pg') return id
  return id === '' ? type : `${type}.${id}`
}

/** Opens an authenticated connection to a daemon, for callers that implement the daemon's protocol themselves. */
export async function connectTo(context: CommandContext, to: string, options: ConnectToOptions): Promise<Connection> {
  const target = parseTellTarget(to)
  const operation = `connect to ${to}`
  const progress = new DaemonProgress()
  const explain = (): TimeoutCause | undefined => context.explainer.explain({ operation, hints: {}, attempts: 0 })
  const run = async (signal: AbortSignal): Promise<Connection> => {
    if (target.type === 'mon') {
      if (target.id === '') await context.keeper.untilResponsive(signal)
      const name = target.id === '' ? context.keeper.monitor : target.id
      if (name === undefined) throw new MonSessionError('There is no monitor session')
      const session = withOverrides(context.sessionInit, options)
      return (await openDedicatedConnection(context.monmaps.find(name), session, signal)).connection
    }
    // The configuration database may require secure mode. When the osdmap is fetched from the monitors, the database
    // arrives first anyway.
    if (options.osdmap !== undefined) await context.loadMonConfig(signal)
    const daemons = daemonsOf(context)
    const daemon =
      target.type === 'mgr'
        ? await withActiveMgr(daemons.maps.mgrMaps(), target.id, signal, mgr => mgr.locate(signal))
        : target.type === 'osd' && options.osdmap !== undefined
          ? osdIn(options.osdmap, target.id)
          : await locateIn(context, target, signal)
    if (target.type === 'mds') throwIfSessionOpen(context, daemon)
    progress.daemon = daemon.name
    // The service registration uses the client's address, and a second connection from that address would evict it.
    const own = target.type === 'mgr' && context.service !== undefined
    const session = own ? withFreshNonce(context.sessionInit) : context.sessionInit
    return daemons.connectAsClient(daemon, options, signal, { session, progress })
  }
  return context.calls.withTimeout(operation, options, run, () => progress.timeoutDetails(explain))
}

/** Expands a `ceph tell` target, which may be a wildcard such as `osd.*`, to a list of daemon names. */
export async function listTellTargets(
  context: CommandContext,
  target: string,
  options: WaitOptions
): Promise<readonly string[]> {
  const wildcard = parseTellWildcard(target)
  if (wildcard === undefined) {
    parseTellTarget(target)
    return [target]
  }
  const caps = { mon: 'mon r', mgr: 'mon r', osd: 'osd r', mds: 'mds r' }[wildcard.type]
  const operation = `targets ${target}`
  return context.calls.withTimeout(
    operation,
    options,
    signal => namesOf(context, wildcard, signal),
    () => context.explainer.explain({ operation, hints: { caps }, attempts: 0 })
  )
}

async function namesOf(
  context: CommandContext,
  { type }: TellWildcard,
  signal: AbortSignal
): Promise<readonly string[]> {
  const { maps } = daemonsOf(context)
  switch (type) {
    case 'mon':
      return context.monmaps.monmap.ranks.map(name => `mon.${name}`)
    case 'osd':
      return existing(await maps.osdMap(signal)).map(osd => `osd.${osd}`)
    case 'mds':
      return Array.from(allMds(await maps.fsMap(signal)), ({ name }) => `mds.${name}`)
    case 'mgr': {
      // Standby managers do not accept commands.
      const { activeName } = await nextOf(maps.mgrMaps({ onetime: true }), signal)
      return activeName === '' ? [] : [`mgr.${activeName}`]
    }
  }
}

function existing({ osdState }: OsdMap): readonly number[] {
  return Array.from(osdState, (state, osd) => ((state & OsdState.EXISTS) === 0 ? -1 : osd)).filter(osd => osd >= 0)
}
