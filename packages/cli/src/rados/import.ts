import { open } from 'node:fs/promises'
import { CodecError, decode, encodeByteString, formatPgId } from '@cephwire/codec'
import { NO_SNAP, reverseBits, SNAP_DIR } from '@cephwire/messages/osd-ops'
import { ignoreErrno } from '@cephwire/rados'
import { BytesIn } from '../bytes-in.js'
import { FileError } from '../errors.js'
import { tell } from '../io.js'
import {
  SectionType,
  dataCodec,
  entriesCodec,
  objectBeginCodec,
  omapHdrCodec,
  pgBeginCodec,
  sectionsOf
} from './dump.js'
import { RadosFailure, tried } from './failure.js'
import { print } from './job.js'
import type { HObject } from '@cephwire/messages/osd-ops'
import type { Pool } from '@cephwire/rados'
import type { Section } from './dump.js'
import type { PoolJob } from './job.js'

/** Bytes that are written at once. */
const PIECE = 4 * 1024 * 1024
/** osd_hit_set_namespace: what OSDs have noted for a cache. */
const HIT_SETS = '.ceph-internal'
const NO_SHARD = 0xff

/** `import [--dry-run] [--no-overwrite] FILE`: of `rados export`, or of a placement group from `ceph-objectstore-tool`. */
export async function importPool(job: PoolJob): Promise<void> {
  const { words, io } = job
  const [path = ''] = words
  const file = path === '-' ? undefined : await tried(`Error opening '${path}'`, open(path))
  const input = file?.createReadStream({ highWaterMark: PIECE / 4, signal: io.signal }) ?? io.stdin
  const bytes = new BytesIn(input, 'a section')
  try {
    await importSections(job, sectionsOf(bytes))
  } catch (cause) {
    if (!(cause instanceof FileError || cause instanceof CodecError)) throw cause
    throw new RadosFailure(`error from import: ${path === '-' ? 'stdin' : path}: ${cause.message}`, { cause })
  } finally {
    await bytes.close()
    await file?.close()
  }
}

type Sections = AsyncGenerator<Section, void, undefined>

/** There is always one: the input must not end before the section that is the last. */
const next = async (sections: Sections): Promise<Section> => (await sections.next()).value as Section

async function importSections(job: PoolJob, sections: Sections): Promise<void> {
  const { type, content } = await next(sections)
  if (type === SectionType.PgBegin) await print(job.io, `Importing from pgid ${pgOf(content)}\n`)
  else if (type === SectionType.PoolBegin) await print(job.io, 'Importing pool\n')
  else throw new FileError(`it begins with a section of type ${type}`)
  for (;;) {
    const { type, content } = await next(sections)
    if (type === SectionType.PoolEnd || type === SectionType.PgEnd) return
    if (type === SectionType.ObjectBegin) await importObject(job, decode(objectBeginCodec, content).object, sections)
    else if (type < SectionType.PgMetadata) throw new FileError(`a section of type ${type} is outside of objects`)
  }
}

function pgOf(content: Uint8Array): string {
  const { pgid, more } = decode(pgBeginCodec, content)
  if (more.at(-1) === NO_SHARD) return formatPgId(pgid)
  throw new RadosFailure('Importing Erasure Coded shard is not supported')
}

async function importObject(job: PoolJob, object: HObject, sections: Sections): Promise<void> {
  const { oid, nspace: namespace, key: locator } = object
  const pool = job.pool.with({ namespace, locator })
  const what = `error from import: ${pool.name}/${oid}`
  const begun = await tried(what, begin(job, pool, object))
  await print(job.io, `${begun.says} #${nameOf(object)}#\n`)
  const writer = begun.writes ? new ObjectWriter(job, pool, oid) : undefined
  for (;;) {
    const section = await next(sections)
    if (section.type === SectionType.ObjectEnd) break
    if (!(section.type > SectionType.ObjectEnd && section.type !== SectionType.PgMetadata)) {
      throw new FileError(`a section of type ${section.type} is in an object`)
    }
    if (writer !== undefined) await tried(what, writer.take(section))
  }
  if (writer !== undefined) await tried(what, writer.end())
}

interface Begun {
  readonly says: string
  readonly writes: boolean
}

/** Makes an empty object, if it is to be imported. */
async function begin({ flags, op }: PoolJob, pool: Pool, { oid, nspace, snap }: HObject): Promise<Begun> {
  if (nspace === HIT_SETS) return { says: 'Skipping internal object', writes: false }
  if (snap !== NO_SNAP) return { says: 'Skipping non-head for', writes: false }
  const keeps = flags.noOverwrite === true
  if (flags.dryRun === true) {
    const exists = (await ignoreErrno('ENOENT', pool.stat(oid, op))) !== undefined
    return { says: !exists ? 'Write' : keeps ? 'Skipping existing' : '***Overwrite***', writes: false }
  }
  const create = async (): Promise<boolean> =>
    (await ignoreErrno('EEXIST', pool.writeOp(oid).create({ exclusive: true }).run(op))) !== undefined
  if (await create()) return { says: 'Write', writes: true }
  if (keeps) return { says: 'Skipping existing', writes: false }
  await ignoreErrno('ENOENT', pool.remove(oid, op))
  // Somebody else may be faster.
  const isMade = await create()
  return { says: isMade ? '***Overwrite***' : 'Skipping in-use object', writes: isMade }
}

/** Writes the sections of an object, several in one operation if they are small. */
class ObjectWriter {
  readonly #job: PoolJob
  readonly #pool: Pool
  readonly #oid: string
  #op
  #waiting = 0
  /** Where the next bytes belong, and those in front of them that do not fill a stripe yet. */
  #at = 0
  #left = Buffer.alloc(0)

  constructor(job: PoolJob, pool: Pool, oid: string) {
    this.#job = job
    this.#pool = pool
    this.#oid = oid
    this.#op = pool.writeOp(oid)
  }

  async take({ type, content }: Section): Promise<void> {
    if (type === SectionType.Data) return this.#data(content)
    if (type === SectionType.Attrs) {
      for (const [name, value] of decode(entriesCodec, content).entries) {
        // The others are notes of OSDs.
        if (/^_./s.test(name)) this.#op = this.#op.setXattr(name.slice(1), value)
      }
    } else if (type === SectionType.OmapHdr) {
      const { header } = decode(omapHdrCodec, content)
      if (header.length > 0) await this.#omap('omap_set_header', this.#pool.writeOp(this.#oid).setOmapHeader(header))
    } else if (type === SectionType.Omap) {
      const { entries } = decode(entriesCodec, content)
      if (entries.size > 0) await this.#omap('omap_set', this.#pool.writeOp(this.#oid).setOmap(entries))
    }
  }

  async #data(content: Uint8Array): Promise<void> {
    const { offset, data } = decode(dataCodec, content)
    const { alignment } = this.#pool
    if (Number(offset) !== this.#at + this.#left.length) {
      if (alignment > 1) throw new FileError(`${this.#oid} has a hole, which this pool does not take`)
      this.#at = Number(offset)
    }
    const all = this.#left.length === 0 ? data : Buffer.concat([this.#left, data])
    const whole = all.length - (all.length % alignment)
    this.#write(all.subarray(0, whole))
    this.#left = Buffer.from(all.subarray(whole))
    if (this.#waiting >= PIECE) await this.#flush()
  }

  #write(data: Uint8Array): void {
    if (data.length === 0) return
    this.#op = this.#op.write(data, { offset: this.#at })
    this.#at += data.length
    this.#waiting += data.length
  }

  async #flush(): Promise<void> {
    await this.#op.run(this.#job.op)
    this.#op = this.#pool.writeOp(this.#oid)
    this.#waiting = 0
  }

  /** Pools with erasure codes have no omaps: the object is imported all the same. */
  async #omap(what: string, op: ReturnType<Pool['writeOp']>): Promise<void> {
    if ((await ignoreErrno('ENOTSUP', op.run(this.#job.op))) !== undefined) return
    await tell(this.#job.io, `${what} failed: (95) Operation not supported`)
  }

  async end(): Promise<void> {
    this.#write(this.#left)
    await this.#flush()
  }
}

const escaped = (name: string): string =>
  Array.from(encodeByteString(name), byte =>
    byte < 32 || byte >= 127 || '%:/'.includes(String.fromCharCode(byte))
      ? `%${byte.toString(16).padStart(2, '0')}`
      : String.fromCharCode(byte)
  ).join('')

/** `-9223372036854775808:00000000:namespace:locator:name:head` */
function nameOf({ pool, hash, nspace, key, oid, snap }: HObject): string {
  const kept = snap === NO_SNAP ? 'head' : snap === SNAP_DIR ? 'snapdir' : snap.toString(16)
  const place = `${pool}:${reverseBits(hash).toString(16).padStart(8, '0')}`
  return `${place}:${[nspace, key, oid].map(escaped).join(':')}:${kept}`
}
