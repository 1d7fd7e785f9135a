/*
  Detection of sizes that the MDS has dropped

  An MDS of Ceph 16 checks each flush against the key. If the key does not allow the write, it acknowledges the flush and drops
  it, so the data is in the objects and the file is too short. A client cannot read the caps of its key. It therefore reads the
  size back after a flush, unless the open has proved that the key may write the file.
*/
import { encode } from '@cephwire/codec'
import { getattrArgs, MdsOp, STAT_RSTAT } from '@cephwire/messages/internal/mds'
import { constants } from '../core/constants.js'
import { hasCode } from '../core/errors.js'
import type { Call, Identity } from '../core/call.js'
import type { MdsClient } from '../mds/mds-client.js'
import type { Reply } from '../mds/reply.js'
import type { FileState } from './file-state.js'

/** Size to which writes have extended a file, and the truncate seq with which they were sent. */
export interface Extension {
  readonly end: number
  readonly truncateSeq: number
}

/** Verifies the flushed sizes of one client. */
export class SizeCheck {
  /** Whether the key may not read the root of the file system. A rename of any directory can then take a file out of its reach. */
  isConfined = false
  readonly #mds: MdsClient
  readonly #uid: number
  /** Whether the key may match only by a supplementary group. Cap updates carry no such groups, so the MDS would drop them all. */
  #mayNeedGroups: boolean

  constructor(mds: MdsClient, { uid, gid, groups }: Identity) {
    this.#mds = mds
    this.#uid = uid
    this.#mayNeedGroups = groups.some(group => group !== gid)
  }

  /** Returns whether the key might not allow a flush of the file. */
  isNeeded(file: FileState): boolean {
    if (this.isConfined && file.hasCheckedFlushes) return true
    return this.#mayNeedGroups || file.uid !== this.#uid || this.#mayHaveLostAccess(file)
  }

  /**
   * Returns whether the key may be unable to write the file although it has opened it for writing. Either the
   * permissions have changed since, or the open has created the file with a mode that does not let its owner write.
   */
  #mayHaveLostAccess({ mode, uid, mayHaveNewPermissions }: FileState): boolean {
    return mayHaveNewPermissions || (uid === this.#uid && (mode & constants.S_IWUSR) === 0)
  }

  /** @throws CephFsError with EACCES if the MDS has dropped the flush of an extension, or may have */
  async verify(call: Call, file: FileState, { end, truncateSeq }: Extension): Promise<void> {
    const args = encode(getattrArgs, { mask: STAT_RSTAT })
    let reply: Reply
    try {
      reply = await this.#mds.request(call, { op: MdsOp.Getattr, path: { ino: file.ino, path: '' }, args })
    } catch (error) {
      if (!hasCode(error, 'ENOENT', 'ESTALE', 'EACCES')) throw error
      // A file that was removed has nothing to lose, and a write-only file cannot be checked.
      const isWriteOnly = (file.mode & constants.S_IRUSR) === 0 && !this.#mayHaveLostAccess(file)
      if (!hasCode(error, 'EACCES') || !file.hasCheckedFlushes || isWriteOnly) return
      throw call.error('EACCES', 'the MDS may have dropped the size of the file, which the key may no longer read')
    }
    if (reply.inode!.truncateSeq !== truncateSeq) return
    if (reply.flushedSize! < end) {
      const advice = 'with a key that has uid=, the mode must let the uid or the primary gid write the file'
      throw call.error('EACCES', `the MDS has dropped the size of the file (${advice})`)
    }
    this.#mayNeedGroups = false
  }
}
