import { CephFeature, decode, encode, Errno, haveFeature } from '@cephwire/codec'
import {
  createOsdMapIncremental,
  crushMapCodec,
  formatOsdMap,
  OSDMapFlag,
  osdMapFlagNames,
  osdMapIncrementalCodec,
  osdMapToJson,
  OsdState
} from '@cephwire/maps'
import { monGetOSDMap, osdMap } from '@cephwire/messages'
import { commandsOf } from '../../command/command-table.js'
import { fail } from '../../errors.js'
import { asJson, formatTimespan, jsonLine } from '../../format.js'
import { PACIFIC } from '../../state/first-maps.js'
import { buildMaps, MAX_MAPS } from './map-message.js'
import { osdTree } from './osd-tree.js'
import { EPOCH, noMap, onMessage } from '../service.js'
import { osdMetadata, versionCounts } from '../daemons.js'
import type { Utime } from '@cephwire/codec'
import type { OSDMap } from '@cephwire/maps'
import type { MOSDMap } from '@cephwire/messages'
import type { CommandContext, CommandHandler } from '../../command/command-table.js'
import type { CheckSub, MonSession } from '../../connection/mon-session.js'
import type { JsonValue } from '../../format.js'
import type { ClusterState } from '../../state/cluster-state.js'
import type { Service } from '../service.js'

/** @throws CommandError −2 for an epoch that is not kept */
function wantedMap({ cluster: { osdmap }, args }: CommandContext): OSDMap {
  const epoch = args.number('epoch', 0) || osdmap.epoch
  return osdmap.at(epoch) ?? noMap(epoch)
}

/** Numbers of the OSDs whose state has all of these bits. */
const osdsWith = ({ osdState }: OSDMap, bits: number): number[] =>
  [...osdState].flatMap((state, osd) => ((state & bits) === bits ? [osd] : []))

/** The object of `ceph osd dump -f json`. */
export const osdDumpJson = (map: OSDMap): JsonValue => asJson(osdMapToJson(map, { release: PACIFIC }))

const dump: CommandHandler = context => {
  const map = wantedMap(context)
  // Monitors leave out the empty lines.
  const text = (): string => formatOsdMap(map, { release: PACIFIC }).replace(/\n+/g, '\n')
  return { output: context.json ? jsonLine(osdDumpJson(map), context.format) : text() }
}

const list: CommandHandler = context => {
  const osds = osdsWith(wantedMap(context), OsdState.EXISTS)
  return { output: context.json ? jsonLine(osds, context.format) : osds.map(osd => `${osd}\n`).join('') }
}

const getMap: CommandHandler = context => {
  const { epoch } = wantedMap(context)
  return { status: `got osdmap epoch ${epoch}`, output: context.cluster.osdmap.full(epoch, context.caller.features) }
}

const listRules: CommandHandler = ({ cluster: { osdmap }, json }) => {
  const names = [...decode(crushMapCodec, osdmap.map.crush).ruleNameMap.values()]
  return { output: json ? names : names.map(name => `${name}\n`).join('') }
}

/** Flags that every map has since Pacific, which summaries leave out: CEPH_OSDMAP_SEMIHIDDEN_FLAGS */
const SEMIHIDDEN =
  OSDMapFlag.SORTBITWISE | OSDMapFlag.RECOVERY_DELETES | OSDMapFlag.PURGED_SNAPDIRS | OSDMapFlag.PGLOG_HARDLIMIT

interface OSDCounts {
  readonly exist: number
  readonly up: number
  readonly in: number
}

export function countOsds(map: OSDMap): OSDCounts {
  const existing = osdsWith(map, OsdState.EXISTS)
  const up = osdsWith(map, OsdState.EXISTS | OsdState.UP).length
  return { exist: existing.length, up, in: existing.filter(osd => map.osdWeight.at(osd) !== 0).length }
}

/** `osd stat` as JSON, which `status` has too: src/osd/OSDMap.cc, print_summary. */
export function osdSummary(map: OSDMap): JsonValue {
  const osds = countOsds(map)
  return {
    epoch: map.epoch,
    num_osds: osds.exist,
    num_up_osds: osds.up,
    osd_up_since: map.lastUpChange.sec,
    num_in_osds: osds.in,
    osd_in_since: map.lastInChange.sec,
    num_remapped_pgs: map.pgTemp.size
  }
}

/** The same as text. @param prefix stands before the line of flags */
export function formatOSDSummary({ osdmap: { map }, time }: ClusterState, prefix = '', epoch = ''): string {
  const osds = countOsds(map)
  const since = ({ sec }: Utime): string => (sec === 0 ? '' : ` (since ${formatTimespan(time.millis() - sec * 1000)})`)
  const remapped = map.pgTemp.size === 0 ? '' : `; ${map.pgTemp.size} remapped pgs`
  const flags = osdMapFlagNames(map.flags & ~SEMIHIDDEN).join(',')
  const up = `${osds.up} up${since(map.lastUpChange)}`
  const line = `${osds.exist} osds: ${up}, ${osds.in} in${since(map.lastInChange)}${epoch}${remapped}`
  return flags === '' ? line : `${line}\n${prefix}flags ${flags}`
}

const settable =
  'pause|noup|nodown|noout|noin|nobackfill|norebalance|norecover|noscrub|nodeep-scrub|notieragent|nosnaptrim'

/** `pause` is two flags. A flag that every map has can be set again, but not unset. */
const setFlag =
  (on: boolean): CommandHandler =>
  ({ cluster, args }) => {
    const key = args.string('key')
    if (!settable.split('|').includes(key) && !(on && key === 'pglog_hardlimit')) {
      throw fail(Errno.EINVAL, `unrecognized flag '${key}'`)
    }
    const flags = key === 'pause' ? ['pauserd', 'pausewr'] : [key]
    cluster.osdmap.setFlags(flags, on)
    return { status: `${flags.join(',')} is ${on ? 'set' : 'unset'}` }
  }

function sendMaps(session: MonSession, first: number, last: number, full: boolean): void {
  session.osdEpoch = last
  session.send(osdMap, buildMaps(session.monitor.cluster.state, session.features, first, last, full))
}

/** Start 0 asks for the newest map in full. Otherwise the peer gets what follows its epoch, 40 maps to a message. */
const checkOSDMap: CheckSub = (session, { next, onetime }) => {
  const { osdmap } = session.monitor.cluster.state
  if (next > osdmap.epoch) return undefined
  if (next === 0n) {
    sendMaps(session, osdmap.epoch, osdmap.epoch, true)
    return osdmap.epoch
  }
  let first = Math.max(Number(next), session.osdEpoch + 1)
  if (first < osdmap.firstCommitted) {
    first = osdmap.firstCommitted
    sendMaps(session, first, first, true)
    first++
  }
  while (first <= osdmap.epoch) {
    const last = Math.min(first + MAX_MAPS - 1, osdmap.epoch)
    sendMaps(session, first, last, false)
    first = last + 1
    // Peers with this feature ask again for the rest.
    if (onetime && haveFeature(session.features, CephFeature.INCSUBOSDMAP)) break
  }
  return osdmap.epoch
}

/** MMonGetOSDMap → MOSDMap, without the tid of the question. A last epoch of 0 asks for none. */
const handleGetOSDMap = onMessage(monGetOSDMap, (session, { fullFirst, fullLast, incFirst, incLast }) => {
  const { state } = session.monitor.cluster
  const { firstCommitted, epoch } = state.osdmap
  const build = (first: number, last: number, full: boolean): MOSDMap => {
    const from = Math.max(first, firstCommitted)
    const to = last === 0 ? 0 : Math.min(last, epoch, from + MAX_MAPS - 1)
    return buildMaps(state, session.features, from, to, full)
  }
  const answer = build(incFirst, incLast, false)
  // The peer waits for an incremental of every epoch. As in Ceph, that of an epoch without a predecessor holds the full map.
  const incrementalMaps = new Map(answer.incrementalMaps)
  for (const [epoch, fullmap] of answer.maps) {
    const incremental = createOsdMapIncremental({ fsid: state.fsid, epoch, fullmap })
    incrementalMaps.set(epoch, encode(osdMapIncrementalCodec, incremental, session.features))
  }
  session.send(osdMap, { ...answer, incrementalMaps, maps: build(fullFirst, fullLast, true).maps })
})

const read = commandsOf('osd', 'r')
const write = commandsOf('osd', 'rw')
const STATES = 'name=states,type=CephChoices,strings=up|down|in|out|destroyed,n=N,req=false'

/** OSDMonitor: the osdmap. Pools and blocked clients have files of their own. */
export const osdService: Service = {
  commands: [
    read(`osd dump ${EPOCH}`, 'the osdmap', dump),
    read(`osd tree ${EPOCH} ${STATES}`, 'OSDs by where they are', context => osdTree(context, wantedMap(context))),
    read(`osd ls ${EPOCH}`, 'numbers of the OSDs', list),
    read(`osd getmap ${EPOCH}`, 'the osdmap as bytes', getMap),
    read('osd getmaxosd', 'how many OSDs there can be', ({ cluster: { osdmap }, json }) => {
      const { epoch, maxOsd } = osdmap.map
      return { output: json ? { epoch, max_osd: maxOsd } : `max_osd = ${maxOsd} in epoch ${epoch}\n` }
    }),
    read('osd metadata name=id,type=CephOsdName,req=false', 'what the OSDs say of themselves', osdMetadata),
    read('osd versions', 'which versions the OSDs run', ({ cluster }) => ({
      output: versionCounts(cluster, countOsds(cluster.osdmap.map).up)
    })),
    read('osd crush rule ls', 'names of the CRUSH rules', listRules),
    read('osd stat', 'the OSDs in a line', ({ cluster, json }) => ({
      output: json
        ? osdSummary(cluster.osdmap.map)
        : `${formatOSDSummary(cluster, '', `; epoch: e${cluster.osdmap.epoch}`)}\n`
    })),
    write(
      `osd set name=key,type=CephChoices,strings=full|${settable}|pglog_hardlimit name=yes_i_really_mean_it,type=CephBool,req=false`,
      'sets a flag of the osdmap',
      setFlag(true)
    ),
    write(`osd unset name=key,type=CephChoices,strings=full|${settable}`, 'unsets a flag of the osdmap', setFlag(false))
  ],
  messages: [handleGetOSDMap],
  subscriptions: [{ names: ['osdmap'], topic: 'osdmap', service: 'osd', check: checkOSDMap }]
}
