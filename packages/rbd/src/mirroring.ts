/*
  Whether an image is mirrored               src/cls/rbd/cls_rbd_types.cc, src/cls/journal/, src/librbd/journal/Types.cc
*/
import { decode, encode, Reader } from '@cephwire/codec'
import { blob, string, u64, versioned } from '@cephwire/codec/struct'
import * as cls from './cls-rbd.js'
import { isMissing } from './errors.js'
import { bitsOf, headerOf } from './header.js'
import type { OpOptions, Pool } from '@cephwire/rados'

/** Mirroring state of an image: `rbd_mirror_image_info_t`. */
export interface Mirroring {
  readonly mode: 'journal' | 'snapshot' | 'unknown'
  readonly state: 'disabling' | 'enabled' | 'disabled' | 'creating' | 'unknown'
  /** Id of the image across all peer clusters. */
  readonly globalId: string
  /** False for a non-primary image, which only rbd-mirror modifies. */
  readonly primary: boolean
}

/** MirrorImageMode */
const MODES = ['journal', 'snapshot'] as const
/** MirrorImageState */
const STATES = ['disabling', 'enabled', 'disabled', 'creating'] as const

/** cls::journal::Tag. Its data begins with the cluster that writes, which is empty for this one. */
const journalTag = versioned({ v: 1, compat: 1 }, { tid: u64, tagClass: u64, data: blob })

/** @returns undefined for an image that is not mirrored */
export async function mirroringOf(pool: Pool, id: string, options?: OpOptions): Promise<Mirroring | undefined> {
  try {
    const [found] = await cls.ask(pool, 'rbd_mirroring', [cls.getMirrored(id)], options)
    const mode = MODES[found.mode] ?? 'unknown'
    const primary = mode === 'journal' ? await ownsJournal(pool, id, options) : !(await isCopy(pool, id, options))
    return { mode, state: STATES[found.state] ?? 'unknown', globalId: found.globalId, primary }
  } catch (error) {
    if (isMissing(error)) return undefined
    throw error
  }
}

async function isCopy(pool: Pool, id: string, options?: OpOptions): Promise<boolean> {
  const [{ all }] = await cls.ask(pool, headerOf(id), [cls.getFeatures()], options)
  return (all & bitsOf(['non-primary'])) !== 0n
}

async function ownsJournal(pool: Pool, id: string, options?: OpOptions): Promise<boolean> {
  const oid = `journal.${id}`
  const next = decode(u64, await pool.exec(oid, 'journal', 'get_next_tag_tid', '', options))
  const { data } = decode(journalTag, await pool.exec(oid, 'journal', 'get_tag', encode(u64, next - 1n), options))
  return string.decode(new Reader(data)) === ''
}
