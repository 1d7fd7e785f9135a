import { toBytes } from '@cephwire/codec'
import { OsdState } from '@cephwire/maps'
import { command as tellMessage, encodeMessage } from '@cephwire/messages'
import { prepareCommand } from '../requests/command.js'
import { besides, openOwnConnection } from '../session/mon-connection.js'
import { nextOf } from '../watch/watcher.js'
import { daemonsOf } from './connection.js'
import { allMds, mdsIn, osdIn, primaryIn, withActiveMgr } from './locate.js'
import { MonSessionError } from '../errors.js'
import { mgrSessionOf } from './mgr-session.js'
import { parseTellTarget, parseTellWildcard, withPgid } from './target.js'
import { NO_MGR, tellDaemon, TellProgress } from './tell-daemon.js'
import type { BytesLike } from '@cephwire/codec'
import type { OSDMap } from '@cephwire/maps'
import type { Connection, OutgoingMessage } from '@cephwire/messenger'
import type { Core } from '../core.js'
import type { MonTimeoutInit } from '../errors.js'
import type { CommandOptions, CommandReply, MonCommand, PreparedCommand } from '../requests/command.js'
import type { TellOptions } from '../requests/tell.js'
import type { WaitOptions } from '../requests/request.js'
import type { TimeoutCause } from '../requests/silence.js'
import type { ConnectToOptions } from './connection.js'
import type { ActiveMgr, Daemon } from './locate.js'
import type { TellTarget, TellWildcard } from './target.js'

type Elsewhere = Exclude<TellTarget, { readonly type: 'mon' }>

/** Sends MCommand to a manager, an OSD or an MDS. */
export async function tellElsewhere(
  core: Core,
  target: Elsewhere,
  cmd: MonCommand,
  options: TellOptions
): Promise<CommandReply> {
  const prepared = prepareCommand(cmd, options.input)
  const command = target.type === 'pg' ? withPgid(prepared, target.id) : prepared
  const what = `tell ${nameOf(target)} ${command.prefix}`
  const encode = (): OutgoingMessage => encodeTold(core.monmaps.monmap.fsid, command, options.input)
  if (target.type === 'mgr') return toActiveMgr(core, target.id, what, command, encode, options)
  const caps = target.type === 'mds' ? 'mds r' : 'osd r'
  const progress = new TellProgress()
  const explain = (): TimeoutCause | undefined => core.inquiry.explain({ what, hints: { caps }, attempts: 0 })
  const locate = (signal: AbortSignal): Promise<Daemon> => locateIn(core, target, signal)
  const { prefix } = command
  const run = (signal: AbortSignal): Promise<CommandReply> =>
    tellDaemon({ what, prefix, locate, encode, resend: options.resend }, daemonsOf(core), progress, signal)
  return core.requests.inTime(what, options, run, factsOf(options, progress, explain))
}

/** What rados_mgr_command does: a command of the cluster, to the active manager. */
export function commandMgr(
  core: Core,
  cmd: MonCommand,
  options: CommandOptions,
  since?: number
): Promise<CommandReply> {
  return mgrSessionOf(core).run(cmd, options, since)
}

async function toActiveMgr(
  core: Core,
  name: string,
  what: string,
  { prefix }: PreparedCommand,
  encode: () => OutgoingMessage,
  options: TellOptions
): Promise<CommandReply> {
  const progress = new TellProgress()
  let known: ActiveMgr | undefined
  const explain = (): TimeoutCause | undefined =>
    known?.map?.available === false ? NO_MGR : core.inquiry.explain({ what, hints: { caps: 'mon r' }, attempts: 0 })
  const run = (signal: AbortSignal): Promise<CommandReply> =>
    withActiveMgr(daemonsOf(core).maps.mgrMaps(), name, signal, mgr => {
      known = mgr
      const command = {
        what,
        prefix,
        locate: (signal: AbortSignal) => mgr.locate(signal),
        encode,
        left: (signal: AbortSignal) => mgr.left(signal),
        resend: options.resend
      }
      return tellDaemon(command, daemonsOf(core), progress, signal)
    })
  return core.requests.inTime(what, options, run, factsOf(options, progress, explain))
}

/** Says what is known when the time is over. */
function factsOf(
  { waitForAnswer = false }: TellOptions,
  progress: TellProgress,
  explain: () => TimeoutCause | undefined
): () => Partial<MonTimeoutInit> | 'wait' {
  let hadIt = false
  return () => {
    const hasIt = waitForAnswer && progress.stage === 'sent'
    // A daemon that has lost the command meanwhile has a whole time to get it again.
    const waits = hasIt || hadIt
    hadIt = hasIt
    return waits ? 'wait' : progress.facts(explain)
  }
}

async function locateIn(
  core: Core,
  target: Exclude<Elsewhere, { readonly type: 'mgr' }>,
  signal: AbortSignal
): Promise<Daemon> {
  const { maps } = daemonsOf(core)
  switch (target.type) {
    case 'osd':
      return osdIn(await maps.osdMap(signal), target.id)
    case 'pg':
      return primaryIn(await maps.osdMap(signal), target.id)
    case 'mds':
      return mdsIn(await maps.fsMap(signal), target.id)
  }
}

function nameOf({ type, id }: Elsewhere): string {
  if (type === 'pg') return id
  return id === '' ? type : `${type}.${id}`
}

function encodeTold(fsid: string, { json }: PreparedCommand, input: BytesLike | undefined): OutgoingMessage {
  const message = encodeMessage(tellMessage, { fsid, cmd: [json] })
  return input === undefined ? message : { ...message, data: toBytes(input) }
}

/** An authenticated connection to a daemon, for whoever speaks with it. */
export async function connectTo(core: Core, to: string, options: ConnectToOptions): Promise<Connection> {
  const target = parseTellTarget(to)
  const what = `connect to ${to}`
  const progress = new TellProgress()
  const explain = (): TimeoutCause | undefined => core.inquiry.explain({ what, hints: {}, attempts: 0 })
  const run = async (signal: AbortSignal): Promise<Connection> => {
    if (target.type === 'mon') {
      const name = target.id === '' ? core.keeper.monitor : target.id
      if (name === undefined) throw new MonSessionError('There is no session at present')
      const { limits = core.sessionInit.limits, keepalive } = options
      const session = { ...core.sessionInit, limits, keepalive: { ...core.sessionInit.keepalive, ...keepalive } }
      return (await openOwnConnection(core.monmaps.find(name), session, signal)).connection
    }
    // The database may require secure mode. A map that is fetched from the monitors arrives after it anyway.
    if (options.osdmap !== undefined) await core.loadMonConfig(signal)
    const daemons = daemonsOf(core)
    const daemon =
      target.type === 'mgr'
        ? await withActiveMgr(daemons.maps.mgrMaps(), target.id, signal, mgr => mgr.locate(signal))
        : target.type === 'osd' && options.osdmap !== undefined
          ? osdIn(options.osdmap, target.id)
          : await locateIn(core, target, signal)
    progress.daemon = daemon.name
    progress.stage = 'connecting'
    // The client's address belongs to the connection of its service, which this one would end.
    const own = target.type === 'mgr' && core.service !== undefined
    return daemons.connectAsClient(daemon, options, signal, own ? besides(core.sessionInit) : core.sessionInit)
  }
  return core.requests.inTime(what, options, run, () => progress.facts(explain))
}

/** The daemons that a target of `ceph tell` stands for. */
export async function listTellTargets(core: Core, target: string, options: WaitOptions): Promise<readonly string[]> {
  core.requests.throwIfClosed()
  const wildcard = parseTellWildcard(target)
  if (wildcard === undefined) {
    parseTellTarget(target)
    return [target]
  }
  const caps = { mon: 'mon r', mgr: 'mon r', osd: 'osd r', mds: 'mds r' }[wildcard.type]
  const what = `targets ${target}`
  return core.requests.inTime(
    what,
    options,
    signal => namesOf(core, wildcard, signal),
    () => core.inquiry.explain({ what, hints: { caps }, attempts: 0 })
  )
}

async function namesOf(core: Core, { type }: TellWildcard, signal: AbortSignal): Promise<readonly string[]> {
  const { maps } = daemonsOf(core)
  switch (type) {
    case 'mon':
      return core.monmaps.monmap.ranks.map(name => `mon.${name}`)
    case 'osd':
      return existing(await maps.osdMap(signal)).map(osd => `osd.${osd}`)
    case 'mds':
      return Array.from(allMds(await maps.fsMap(signal)), ({ name }) => `mds.${name}`)
    case 'mgr': {
      // Standby managers take no commands.
      const { activeName } = await nextOf(maps.mgrMaps({ onetime: true }), signal)
      return activeName === '' ? [] : [`mgr.${activeName}`]
    }
  }
}

function existing({ osdState }: OSDMap): readonly number[] {
  return Array.from(osdState, (state, osd) => ((state & OsdState.EXISTS) === 0 ? -1 : osd)).filter(osd => osd >= 0)
}
