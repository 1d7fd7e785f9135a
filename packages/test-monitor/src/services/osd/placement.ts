import { decode, Errno, formatPgId, parsePgId } from '@cephwire/codec'
import { crushMapCodec, osdMapPgToOsds } from '@cephwire/maps'
import { commandsOf } from '../../command/command-table.js'
import { fail } from '../../errors.js'
import type { CommandHandler, CommandInit } from '../../command/command-table.js'

const mapPg: CommandHandler = ({ cluster: { osdmap }, args, json }) => {
  const text = args.string('pgid')
  if (!/^\d{1,18}\.[\da-f]{1,8}$/.test(text)) throw fail(Errno.EINVAL, `invalid pgid '${text}'`)
  const { map, epoch } = osdmap
  const pg = parsePgId(text)
  const pgid = formatPgId(pg)
  if (pg.seed >= (map.pools.get(pg.pool)?.pgNum ?? 0)) throw fail(Errno.ENOENT, `pgid '${pgid}' does not exist`)
  const { up, acting } = osdMapPgToOsds(map, pg)
  if (json) return { output: { epoch, raw_pgid: pgid, pgid, up: [...up], acting: [...acting] } }
  return { output: `osdmap e${epoch} pg ${pgid} (${pgid}) -> up [${up.join()}] acting [${acting.join()}]` }
}

const getDeviceClass: CommandHandler = ({ cluster: { osdmap }, args, json }) => {
  const { classMap, className } = decode(crushMapCodec, osdmap.map.crush)
  const osds = args.strings('ids').map(id => {
    const [, osd] = /^(?:osd\.)?(\d+)$/.exec(id) ?? []
    if (osd === undefined) throw fail(Errno.EINVAL, `unable to parse osd id:'${id}'`)
    return Number(osd)
  })
  const rows = [...new Set(osds)]
    .sort((a, b) => a - b)
    .map(osd => ({ osd, device_class: className.get(classMap.get(osd) ?? -1) ?? '' }))
  if (json) return { output: rows }
  return { output: rows.map(row => `${rows.length > 1 ? `osd.${row.osd} ` : ''}${row.device_class}`).join('\n') }
}

/** The commands that look up where CRUSH places data. */
export const placementCommands: readonly CommandInit[] = [
  commandsOf('pg', 'r')('pg map name=pgid,type=CephPgid', 'show the OSDs of a PG', mapPg),
  commandsOf('osd', 'r')(
    'osd crush get-device-class name=ids,type=CephString,n=N',
    'show the device classes of OSDs',
    getDeviceClass
  )
]
