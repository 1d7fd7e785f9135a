import { encode, Errno } from '@cephwire/codec'
import { filesystemToJson, fsMapToJson, fsMapUserCodec, mdsMapCodec, mdsStateName } from '@cephwire/maps'
import { fsMap, fsMapUser, mdsMap } from '@cephwire/messages'
import { CommandFlag, commandsOf } from '../command/command-table.js'
import { fail } from '../errors.js'
import { asJson, jsonLine } from '../format.js'
import { EPOCH, mapSubscription } from './service.js'
import type { Filesystem, FSMap, FSMapUser } from '@cephwire/maps'
import type { CommandHandler } from '../command/command-table.js'
import type { CheckSub } from '../connection/mon-session.js'
import type { JsonValue } from '../format.js'
import type { ClusterState } from '../state/cluster-state.js'
import type { Service } from './service.js'

/** src/mds/FSMap.cc, print(), with one line for each file system. */
function formatFsMap(map: FSMap): string {
  const incompat = Array.from(map.defaultCompat.incompat.names, ([number, name]) => `${number}=${name}`).join(',')
  const filesystems = Array.from(map.filesystems, ([id, { mdsMap }]) => `Filesystem '${mdsMap.fsName}' (${id})`)
  return `e${map.epoch}
enable_multiple, ever_enabled_multiple: ${Number(map.enableMultiple)},${Number(map.everEnabledMultiple)}
default compat: compat={},rocompat={},incompat={${incompat}}
legacy client fscid: ${map.legacyClientFscid}
 
${filesystems.length === 0 ? 'No filesystems configured' : filesystems.join('\n')}
`
}

/** `mdsmap.FSCID`, or `mdsmap` for the default file system. Nothing is sent for one that does not exist. */
const checkMdsMap: CheckSub = (session, { name, next }) => {
  const { fsmap, fsid } = session.monitor.cluster.state
  const fscid = name === 'mdsmap' ? fsmap.map.legacyClientFscid : Number(name.slice('mdsmap.'.length))
  const map = fsmap.map.filesystems.get(fscid)?.mdsMap
  if (map === undefined || next > map.epoch) return undefined
  session.send(mdsMap, { fsid, epoch: map.epoch, encoded: encode(mdsMapCodec, map, session.features), mapFsName: '' })
  return map.epoch
}

/** Old epochs are not kept: they are printed with what the newest has. */
const dump: CommandHandler = ({ cluster: { fsmap }, args, json, format }) => {
  const epoch = args.number('epoch', 0) || fsmap.epoch
  if (epoch > fsmap.epoch) throw fail(Errno.ENOENT, '')
  const map = { ...fsmap.map, epoch }
  return {
    status: `dumped fsmap epoch ${epoch}`,
    output: json ? jsonLine(asJson(fsMapToJson(map)), format) : formatFsMap(map)
  }
}

/** A file system in `fs ls`. */
function listed({ osdmap }: ClusterState, { mdsMap }: Filesystem) {
  const poolName = (id: bigint): string => osdmap.map.poolNames.get(id) ?? ''
  return {
    name: mdsMap.fsName,
    metadata_pool: poolName(mdsMap.metadataPool),
    metadata_pool_id: mdsMap.metadataPool,
    data_pool_ids: mdsMap.dataPools,
    data_pools: mdsMap.dataPools.map(poolName)
  }
}

const list: CommandHandler = ({ cluster, json, format }) => {
  const filesystems = Array.from(cluster.fsmap.map.filesystems.values(), filesystem => listed(cluster, filesystem))
  if (json) return { output: jsonLine(filesystems, format) }
  const lines = filesystems.map(({ name, metadata_pool: metadata, data_pools: data }) => {
    return `name: ${name}, metadata pool: ${metadata}, data pools: [${data.map(pool => `${pool} `).join('')}]\n`
  })
  return { output: lines.length === 0 ? 'No filesystems enabled\n' : lines.join('') }
}

const get: CommandHandler = ({ cluster, args, format }) => {
  const name = args.string('fs_name')
  const found = [...cluster.fsmap.map.filesystems.values()].find(({ mdsMap }) => mdsMap.fsName === name)
  if (found === undefined) throw fail(Errno.ENOENT, `filesystem '${name}' not found`)
  return { output: jsonLine(asJson(filesystemToJson(found)), format) }
}

const stat: CommandHandler = ({ cluster: { fsmap }, json, format }) => {
  if (!json) return {}
  const versions = { mdsmap_first_committed: fsmap.firstCommitted, mdsmap_last_committed: fsmap.epoch }
  return { output: jsonLine({ fsmap: asJson(fsMapToJson(fsmap.map)), ...versions }, format) }
}

/** The file systems in `ceph status -f json`: src/mds/FSMap.cc, print_summary. */
export function fsSummary({ epoch, filesystems, standbyDaemons }: FSMap): JsonValue {
  const maps = [...filesystems.values()]
  const counts = maps.map(({ fscid, mdsMap }) => {
    return { id: fscid, up: mdsMap.up.size, in: mdsMap.in.size, max: mdsMap.maxMds }
  })
  const ranks = maps.flatMap(({ fscid, mdsMap }) =>
    Array.from(mdsMap.up, ([rank, gid]) => {
      const info = mdsMap.mdsInfo.get(gid)
      const status = info === undefined ? '' : mdsStateName(info.state)
      return { filesystem_id: fscid, rank, name: info?.name ?? '', status, gid }
    })
  )
  return { epoch, ...counts.at(-1), by_rank: ranks, 'up:standby': standbyDaemons.size }
}

/** What clients get to see: names and numbers. */
const userMap = ({ epoch, legacyClientFscid, filesystems }: FSMap): FSMapUser => {
  const names = Array.from(filesystems, ([cid, { mdsMap }]) => [cid, { cid, name: mdsMap.fsName }] as const)
  return { epoch, legacyClientFscid, filesystems: new Map(names) }
}

const ofMds = commandsOf('mds', 'r')
const ofFs = commandsOf('fs', 'r')

/** MDSMonitor: the file systems. */
export const fsService: Service = {
  commands: [
    ofMds(`fs dump ${EPOCH}`, 'the fsmap, of an epoch if one is given', dump),
    ofFs('fs ls', 'the file systems', list),
    ofFs('fs get name=fs_name,type=CephString', 'a file system, as JSON', get),
    ofMds('mds stat', 'the MDSs in a line', stat, CommandFlag.Hidden),
    ofMds('mds versions', 'which versions the MDSs run', ({ format }) => ({ output: jsonLine({}, format) })),
    ofMds('mds metadata name=who,type=CephString,req=false', 'hosts and versions of the MDSs', ({ format }) => ({
      output: jsonLine([], format)
    }))
  ],
  subscriptions: [
    mapSubscription('fsmap', 'fsmap', 'mds', session => {
      const { fsmap } = session.monitor.cluster.state
      session.send(fsMap, { epoch: fsmap.epoch, fsmap: fsmap.bytesFor(session.features) })
    }),
    mapSubscription('fsmap.user', 'fsmap', 'mds', session => {
      const { map } = session.monitor.cluster.state.fsmap
      session.send(fsMapUser, { epoch: map.epoch, fsmap: encode(fsMapUserCodec, userMap(map)) })
    }),
    { names: ['mdsmap', 'mdsmap.'], topic: 'fsmap', service: 'mds', check: checkMdsMap }
  ]
}
