import { ServiceId } from '@cephwire/auth'
import { parsePgId } from '@cephwire/codec'
import { osdMapPgToOsds, OsdState } from '@cephwire/maps'
import { onAbort } from '@cephwire/internal'
import { Waiters } from '../abort.js'
import { MonClientClosedError, MonSessionError, printable, TargetError } from '../errors.js'
import type { EntityAddrvec } from '@cephwire/codec'
import type { Filesystem, FSMap, MdsInfo, MgrMap, OSDMap } from '@cephwire/maps'

/** A daemon other than a monitor, and where it is. */
export interface Daemon {
  /** For people: `osd.3` */
  readonly name: string
  readonly service: ServiceId
  readonly addrs: EntityAddrvec
}

/** @throws TargetError with ENOENT for one that does not exist, with ENXIO for one that is down */
export function osdIn(map: OSDMap, osd: number): Daemon {
  const name = `osd.${osd}`
  const state = map.osdState.at(osd) ?? 0
  if ((state & OsdState.EXISTS) === 0) throw new TargetError('ENOENT', name, `${name} does not exist`)
  if ((state & OsdState.UP) === 0) throw new TargetError('ENXIO', name, `${name} is down`)
  return { name, service: ServiceId.Osd, addrs: map.clientAddrs.at(osd) ?? [] }
}

/**
 * The OSD that leads a placement group.
 *
 * @param pgid such as `2.1f`
 * @throws TargetError with ENOENT for a pool that does not exist, with ENXIO for a placement group that nobody leads
 */
export function primaryIn(map: OSDMap, pgid: string): Daemon {
  const pg = parsePgId(pgid)
  if (!map.pools.has(pg.pool)) throw new TargetError('ENOENT', pgid, `There is no pool ${pg.pool}`)
  const { actingPrimary } = osdMapPgToOsds(map, pg)
  if (actingPrimary < 0) throw new TargetError('ENXIO', pgid, `No OSD that is up leads ${pgid}`)
  return osdIn(map, actingPrimary)
}

/**
 * The active manager.
 *
 * @param name the manager that is expected; '' for any
 * @returns undefined while there is none
 * @throws TargetError with ENXIO when another is active
 */
export function activeMgrIn(map: MgrMap, name = ''): Daemon | undefined {
  if (!map.available) return undefined
  if (name !== '' && name !== map.activeName) {
    throw new TargetError('ENXIO', `mgr.${name}`, `mgr.${name} is not the active manager, mgr.${map.activeName} is`)
  }
  return { name: printable(`mgr.${map.activeName}`, 128), service: ServiceId.Mgr, addrs: map.activeAddrs }
}

/** Every MDS of the cluster: those that serve a file system and those that stand by. */
export function* allMds(map: FSMap): Iterable<MdsInfo> {
  yield* map.standbyDaemons.values()
  for (const { mdsMap } of map.filesystems.values()) yield* mdsMap.mdsInfo.values()
}

/**
 * Finds an MDS as libcephfs does: a rank, of the file system that is named or the default one, then a global_id, then a
 * name. src/client/Client.cc, resolve_mds(); src/mds/FSMap.cc, parse_role()
 *
 * @param spec the text after `mds.`
 * @throws TargetError with ENOENT if there is none or if it is laggy, with EAGAIN for a rank that is down
 */
export function mdsIn(map: FSMap, spec: string): Daemon {
  const info = byRole(map, spec) ?? byGidOrName(map, spec)
  if (info === undefined) throw new TargetError('ENOENT', `mds.${spec}`, `There is no mds.${spec}`)
  if (info.laggySince.sec !== 0 || info.laggySince.nsec !== 0) {
    throw new TargetError('ENOENT', `mds.${spec}`, `mds.${info.name} is laggy`)
  }
  return { name: printable(`mds.${info.name}`, 128), service: ServiceId.Mds, addrs: info.addrs }
}

function byRole(map: FSMap, spec: string): MdsInfo | undefined {
  const [, fs, digits] = /^(?:([^:]*):)?(\d{1,9})$/.exec(spec) ?? []
  if (digits === undefined) return undefined
  const mdsMap = (fs === undefined ? map.filesystems.get(map.legacyClientFscid) : filesystemOf(map, fs))?.mdsMap
  const rank = Number(digits)
  if (mdsMap?.in.has(rank) !== true) return undefined
  const gid = mdsMap.up.get(rank)
  const info = gid === undefined ? undefined : mdsMap.mdsInfo.get(gid)
  if (info === undefined) throw new TargetError('EAGAIN', `mds.${spec}`, `Rank ${rank} of ${mdsMap.fsName} is down`)
  return info
}

/** By number, or by name. */
function filesystemOf(map: FSMap, fs: string): Filesystem | undefined {
  const byNumber = /^\d{1,9}$/.test(fs) ? map.filesystems.get(Number(fs)) : undefined
  return byNumber ?? [...map.filesystems.values()].find(({ mdsMap }) => mdsMap.fsName === fs)
}

function byGidOrName(map: FSMap, spec: string): MdsInfo | undefined {
  const gid = /^\d{1,20}$/.test(spec) ? BigInt(spec) : undefined
  for (const info of allMds(map)) if (gid === undefined ? info.name === spec : info.globalId === gid) return info
  return undefined
}

/** Where the maps come from, the newest first. */
interface MgrMaps extends AsyncIterable<MgrMap> {
  end(): void
}

/** Follows the mgrmap to know the active manager. */
export class ActiveMgr {
  readonly #name: string
  readonly #waiters = new Waiters()
  #map: MgrMap | undefined
  /** The map that locate() used last. */
  #located: MgrMap | undefined
  #over: { readonly error: unknown } | undefined

  /** @param name the manager that is expected; '' for any */
  constructor(name: string) {
    this.#name = name
  }

  /** Takes each map as it comes, whether somebody waits for it or not, until there are no more. */
  async follow(maps: MgrMaps): Promise<void> {
    try {
      for await (const map of maps) {
        this.#map = map
        this.#waiters.wake()
      }
      this.#over = { error: new MonClientClosedError() }
    } catch (error) {
      this.#over = { error }
    }
    this.#waiters.wake()
  }

  /** The newest that has come. */
  get map(): MgrMap | undefined {
    return this.#map
  }

  /**
   * Waits until there is one.
   *
   * @throws TargetError with ENXIO when it is another; CodecError; MonClientClosedError; the signal's reason
   */
  async locate(signal: AbortSignal): Promise<Daemon> {
    for (;;) {
      const daemon = this.#map === undefined ? undefined : activeMgrIn(this.#map, this.#name)
      if (daemon !== undefined) {
        this.#located = this.#map
        return daemon
      }
      await this.#change(signal)
    }
  }

  /** Resolves when another than the one that was located last is active, or none. @throws as locate() */
  async left(signal: AbortSignal): Promise<void> {
    const gid = this.#located?.activeGid
    while (this.#map?.activeGid === gid) await this.#change(signal)
  }

  async #change(signal: AbortSignal): Promise<void> {
    if (this.#over !== undefined) throw this.#over.error
    await this.#waiters.next(signal)
  }
}

/** Follows the active manager while `run` needs it. */
export async function withActiveMgr<T>(
  maps: MgrMaps,
  name: string,
  signal: AbortSignal,
  run: (mgr: ActiveMgr) => Promise<T>
): Promise<T> {
  const letGo = onAbort(signal, () => maps.end())
  const mgr = new ActiveMgr(name)
  void mgr.follow(maps)
  try {
    return await run(mgr)
  } finally {
    letGo()
    maps.end()
  }
}

/**
 * Runs something with a signal that is also aborted when another daemon takes the place of this one, and at the end.
 *
 * @param left resolves when that happens
 */
export async function untilLeft<T>(
  { name }: Pick<Daemon, 'name'>,
  left: ((signal: AbortSignal) => Promise<void>) | undefined,
  signal: AbortSignal,
  run: (signal: AbortSignal) => Promise<T>
): Promise<T> {
  signal.throwIfAborted()
  const over = new AbortController()
  const letGo = onAbort(signal, () => over.abort(signal.reason))
  left?.(over.signal).then(
    () => over.abort(new MonSessionError(`${name} is not the one to speak with any more`)),
    () => undefined
  )
  try {
    return await run(over.signal)
  } finally {
    letGo()
    over.abort()
  }
}
