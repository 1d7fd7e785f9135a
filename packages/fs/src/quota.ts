/*
  Quotas. The MDS enforces none: each client checks them before it adds bytes or files.

  Every directory with a quota is a snap realm, so the realms of a reply name all candidates. Their recursive statistics
  lag by up to 30 s, so the client adds what it has written itself until the statistics show it.
*/
import { encode } from '@cephwire/codec'
import { getattrArgs, MdsOp, STAT_RSTAT } from '@cephwire/messages/mds'
import { isDirectory } from './constants.js'
import { ignoreCodes } from './errors.js'
import type { Clock } from '@cephwire/internal'
import type { InodeStat, SnapRealmInfo } from '@cephwire/messages/mds'
import type { Call } from './call.js'
import type { MdsClient } from './mds-client.js'

type Resource = 'bytes' | 'files'

/** Limit and usage of one resource. */
interface Account {
  /** 0 for no limit. */
  readonly max: number
  /** Usage according to the MDS. */
  readonly reported: number
  /** Usage by this client that `reported` does not include yet. */
  pending: number
}

/** The quota of one realm. */
export interface RealmQuota extends Record<Resource, Account> {
  readonly ino: bigint
  /** Time at which the request for the statistics was made. */
  readonly fetchedAt: number
  chargedAt: number
}

/** Time for which the quota and the statistics of a realm are used. */
const MAX_AGE_MS = 1000
/** Time after which the statistics are assumed to include a change. */
const PROPAGATION_MS = 30_000
const MAX_REALMS = 1024
/** MDS_INO_GLOBAL_SNAPREALM: the realm of files with hard links, which is not a directory. */
const GLOBAL_REALM = 3n

const hasLimit = ({ bytes, files }: RealmQuota): boolean => bytes.max > 0 || files.max > 0

/** Returns the account that follows `previous`. Usage that the MDS now reports is no longer pending. */
function nextAccount(max: bigint, usage: bigint, previous: Account | undefined): Account {
  const reported = Number(usage)
  const growth = reported - (previous?.reported ?? 0)
  const pending = previous === undefined || growth < 0 ? 0 : Math.max(0, previous.pending - growth)
  return { max: Number(max), reported, pending }
}

/** Checks changes against the quotas of the directories above them. */
export class Quotas {
  readonly #mds: MdsClient
  readonly #clock: Clock
  readonly #isEnabled: boolean
  readonly #realms = new Map<bigint, RealmQuota>()

  constructor(mds: MdsClient, clock: Clock, isEnabled: boolean) {
    this.#isEnabled = isEnabled
    this.#mds = mds
    this.#clock = clock
  }

  /**
   * Counts new bytes or files against the quotas of all realms.
   * @returns false, and counts nothing, if a quota would be exceeded
   */
  async charge(call: Call, realms: readonly SnapRealmInfo[], resource: Resource, amount: number): Promise<boolean> {
    const fits = ({ [resource]: { max, reported, pending } }: RealmQuota): boolean =>
      max === 0 || reported + pending + amount <= max
    const now = this.#clock.now()
    let quotas = await this.#getAll(call, realms, now - MAX_AGE_MS)
    // The quota may just have been raised.
    if (!quotas.every(fits)) quotas = await this.#getAll(call, realms, now)
    if (!quotas.every(fits)) return false
    for (const quota of quotas) {
      quota[resource].pending += amount
      quota.chargedAt = now
    }
    return true
  }

  /** Reverts the charge for a file that turned out to exist. */
  refundFile(realms: readonly SnapRealmInfo[]): void {
    for (const { ino } of realms) {
      const account = this.#realms.get(ino)?.files
      if (account !== undefined && account.pending > 0) account.pending--
    }
  }

  /** Returns the quota of the innermost realm that has one, or undefined. */
  async nearest(call: Call, realms: readonly SnapRealmInfo[], resource?: Resource): Promise<RealmQuota | undefined> {
    const quotas = await this.#getAll(call, realms, this.#clock.now() - MAX_AGE_MS)
    return quotas.find(quota => resource === undefined || quota[resource].max > 0)
  }

  /** Resets the pending usage after this client has freed an unknown amount of space. */
  forgetPending(): void {
    for (const { bytes, files } of this.#realms.values()) bytes.pending = files.pending = 0
  }

  /** Clears the cache after a quota has been set. */
  clear(): void {
    this.#realms.clear()
  }

  /** Returns the quotas of the realms, fetched after the time `since`. */
  async #getAll(call: Call, realms: readonly SnapRealmInfo[], since: number): Promise<RealmQuota[]> {
    if (!this.#isEnabled) return []
    const inos = realms.map(({ ino }) => ino).filter(ino => ino !== GLOBAL_REALM)
    const outdated = inos.filter(ino => (this.#realms.get(ino)?.fetchedAt ?? -Infinity) <= since)
    if (outdated.length > 0) await Promise.all(outdated.map(ino => this.#fetch(call, ino)))
    return inos.flatMap(ino => this.#realms.get(ino) ?? []).filter(hasLimit)
  }

  async #fetch(call: Call, ino: bigint): Promise<void> {
    const fetchedAt = this.#clock.now()
    const args = encode(getattrArgs, { mask: STAT_RSTAT })
    const request = this.#mds.request(call, {
      op: MdsOp.Getattr,
      path: { ino, path: '' },
      args,
      batchKey: `quota ${ino}`
    })
    // A key that is limited to a path cannot see the realms above that path.
    const inode = (await ignoreCodes(request, 'EACCES', 'ESTALE', 'ENOENT'))?.inode
    const dir: InodeStat | undefined = inode !== undefined && isDirectory(inode) ? inode : undefined
    const known = this.#realms.get(ino)
    const previous = known !== undefined && fetchedAt - known.chargedAt < PROPAGATION_MS ? known : undefined
    if (this.#realms.size >= MAX_REALMS) {
      for (const [key, quota] of this.#realms) if (fetchedAt - quota.fetchedAt > MAX_AGE_MS) this.#realms.delete(key)
    }
    this.#realms.set(ino, {
      ino,
      fetchedAt,
      chargedAt: previous?.chargedAt ?? -Infinity,
      bytes: nextAccount(dir?.quota.maxBytes ?? 0n, dir?.rbytes ?? 0n, previous?.bytes),
      // As in libcephfs, directories count as files, including the directory that has the quota.
      files: nextAccount(dir?.quota.maxFiles ?? 0n, (dir?.rfiles ?? 0n) + (dir?.rsubdirs ?? 0n), previous?.files)
    })
  }
}
