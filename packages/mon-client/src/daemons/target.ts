import { invalidArgument } from '../errors.js'
import type { PreparedCommand } from '../requests/command.js'

/** The target of `ceph tell`. */
export type TellTarget =
  /** '' for whichever monitor has the session. */
  | { readonly type: 'mon'; readonly id: string }
  /** '' for whichever is active. */
  | { readonly type: 'mgr'; readonly id: string }
  | { readonly type: 'osd'; readonly id: number }
  /** A name, a global_id, `FS:RANK` or `RANK`. */
  | { readonly type: 'mds'; readonly id: string }
  /** The OSD that leads this placement group. */
  | { readonly type: 'pg'; readonly id: string }

/** All daemons of one type: `osd.*` */
export interface TellWildcard {
  readonly type: 'mon' | 'mgr' | 'osd' | 'mds'
}

const WILDCARD = /^(mon|mgr|osd|mds)\.\*$/
const DAEMON = /^(mon|mgr|osd|mds)\.(.+)$/s
const PG = /^(\d{1,20})\.[0-9a-f]{1,8}$/

/** @returns undefined if the target is no wildcard */
export function parseTellWildcard(target: string): TellWildcard | undefined {
  const type = WILDCARD.exec(target)?.[1]
  return type === undefined ? undefined : { type: type as TellWildcard['type'] }
}

/** @throws TypeError for an invalid target, and for a wildcard */
export function parseTellTarget(target: string): TellTarget {
  if (parseTellWildcard(target) !== undefined) fail(target, 'it is several: tell each of listTellTargets()')
  if (target === 'mon' || target === 'mgr') return { type: target, id: '' }
  const pool = PG.exec(target)?.[1]
  if (pool !== undefined && BigInt(pool) < 1n << 64n) return { type: 'pg', id: target }
  const [, type, id] = DAEMON.exec(target) ?? []
  if (type === 'osd') return { type, id: osdOf(target, id!) }
  if (type === 'mon' || type === 'mgr' || type === 'mds') return { type, id: id! }
  if (/^(osd|mds|client|auth)\b/.test(target) || target === '') {
    fail(target, 'expected such as mon.a, osd.3, mgr, mgr.x, mds.a or the placement group 1.0')
  }
  // A monitor's name or rank may stand alone.
  return { type: 'mon', id: target }
}

function osdOf(target: string, id: string): number {
  if (!/^\d{1,9}$/.test(id)) fail(target, 'the id of an OSD is a whole number')
  return Number(id)
}

function fail(target: string, why: string): never {
  throw invalidArgument('target', `Nobody to tell: ${JSON.stringify(target)}, ${why}`)
}

/** Adds the placement group to a command for it. @throws TypeError if the command names another */
export function withPgid({ json, prefix }: PreparedCommand, pgid: string): PreparedCommand {
  const command = JSON.parse(json) as { readonly pgid?: unknown }
  if (command.pgid === pgid) return { json, prefix }
  if (command.pgid !== undefined) {
    throw invalidArgument('pgid', `A command for ${pgid} names another placement group: leave its pgid out`)
  }
  // The text is edited, not parsed: large numbers keep their digits.
  return { json: `{"pgid":${JSON.stringify(pgid)},${json.trimStart().slice(1)}`, prefix }
}
