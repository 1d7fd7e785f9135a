import { open } from 'node:fs/promises'
import { encode } from '@cephwire/codec'
import { FIRST_HOBJECT, NO_SNAP } from '@cephwire/messages/osd-ops'
import { isErrno } from '@cephwire/rados'
import { whileTransferring } from '../terminal/transfer.js'
import { SectionType, beginning, dataCodec, entriesCodec, objectBeginCodec, omapHdrCodec, section } from './dump.js'
import { tried } from './failure.js'
import { printData } from './job.js'
import type { ListedObject, Pool } from '@cephwire/rados'
import type { PoolJob } from './job.js'

/** Bytes of one Data section. */
const PIECE = 4 * 1024 * 1024
/** Entries of one Omap section. */
const ENTRIES = 512
/** Objects that are asked for while another one is written. */
const AHEAD = 8
/** The generation and the shard of an object that has none. */
const NO_GEN = 2n ** 64n - 1n
const NO_SHARD = -1

/** `export [FILE]`: all namespaces, and only what is there now. */
export async function exportPool(job: PoolJob): Promise<void> {
  const { pool, io } = job
  const [path = '-'] = job.words
  const file = path === '-' ? undefined : await tried(`Error opening '${path}'`, open(path, 'w'))
  let bytes = 0
  const written = (async () => {
    for await (const parts of dump(job)) {
      const chunk = Buffer.concat(parts)
      if (file !== undefined) await tried(`error writing ${path}`, file.writeFile(chunk))
      else await printData(io, chunk)
      bytes += chunk.length
    }
  })()
  try {
    const transfer = { label: `exporting ${pool.name}`, bytes: () => bytes }
    await whileTransferring(transfer, io, tried('error from export', written))
  } finally {
    await file?.close()
  }
}

type Parts = readonly Uint8Array[]

async function* dump({ pool, io, op }: PoolJob): AsyncGenerator<Parts, void, undefined> {
  yield [beginning(), ...section(SectionType.PoolBegin)]
  const asked: Promise<Asked | undefined>[] = []
  for await (const object of pool.list({ allNamespaces: true, signal: io.signal })) {
    asked.push(ask(pool, object, op))
    if (asked.length > AHEAD) yield* dumpObject(await asked.shift(), op)
  }
  for (const one of asked) yield* dumpObject(await one, op)
  yield section(SectionType.PoolEnd)
}

interface Asked {
  readonly object: ListedObject
  readonly pool: Pool
  readonly what: string
  /** All of a small object. */
  readonly first: Awaited<ReturnType<typeof askFirst>>
}

const askFirst = async (pool: Pool, oid: string, op: PoolJob['op']) =>
  (await pool.readOp(oid).read({ length: PIECE }).getXattrs().getOmapHeader().listOmap({ limit: ENTRIES }).run(op))
    .results

/** Gives undefined for an object that was removed meanwhile. */
function ask(all: Pool, object: ListedObject, op: PoolJob['op']): Promise<Asked | undefined> {
  const { oid, namespace, locator } = object
  const pool = all.with({ namespace, locator })
  const what = `error from export: ${all.name}/${oid}`
  const answered = (async () => {
    try {
      return { object, pool, what, first: await askFirst(pool, oid, op) }
    } catch (error) {
      if (isErrno(error, 'ENOENT')) return undefined
      throw error
    }
  })()
  const asked = tried(what, answered)
  // Whoever waits for it hears of the error.
  asked.catch(() => undefined)
  return asked
}

async function* dumpObject(asked: Asked | undefined, op: PoolJob['op']): AsyncGenerator<Parts, void, undefined> {
  if (asked === undefined) return
  const { pool, what, first } = asked
  const { oid, namespace: nspace, locator } = asked.object
  const object = { ...FIRST_HOBJECT, oid, nspace, key: locator === oid ? '' : locator, snap: NO_SNAP }
  let parts = section(
    SectionType.ObjectBegin,
    encode(objectBeginCodec, { object, generation: NO_GEN, shard: NO_SHARD })
  )
  const [start, xattrs, header, entries] = first
  for (let data = start, at = 0; data.length > 0;) {
    const content = encode(dataCodec, { offset: BigInt(at), len: BigInt(data.length), data })
    parts = [...parts, ...section(SectionType.Data, content)]
    if (data.length < PIECE) break
    yield parts
    parts = []
    at += data.length
    data = await tried(what, pool.read(oid, { offset: at, length: PIECE, ...op }))
  }
  // The names of attributes begin with _ in the stores of OSDs.
  const attrs = new Map(Array.from(xattrs, ([name, value]) => [`_${name}`, value]))
  parts = [
    ...parts,
    ...section(SectionType.Attrs, encode(entriesCodec, { entries: attrs })),
    ...section(SectionType.OmapHdr, encode(omapHdrCodec, { header }))
  ]
  for (let page = entries; page.values.size > 0;) {
    parts = [...parts, ...section(SectionType.Omap, encode(entriesCodec, { entries: page.values }))]
    if (!page.more) break
    yield parts
    parts = []
    const after = [...page.values.keys()].at(-1)!
    page = (await tried(what, pool.readOp(oid).listOmap({ after, limit: ENTRIES }).run(op))).results[0]
  }
  yield [...parts, ...section(SectionType.ObjectEnd)]
}
