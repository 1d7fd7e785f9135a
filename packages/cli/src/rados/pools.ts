import { forEachConcurrent } from '@cephwire/internal'
import { ignoreErrno } from '@cephwire/rados'
import { writeFile } from 'node:fs/promises'
import { encodeByteString } from '@cephwire/codec'
import { RadosFailure, tried } from './failure.js'
import { formatOf, formattedList } from './format.js'
import { isAllNamespaces, print, printIfRead, sizeOf } from './job.js'
import type { ListedObject, Pool, Rados } from '@cephwire/rados'
import type { Io } from '../io.js'
import type { Job, PoolJob } from './job.js'

/** @param what stands in an error in front of the name */
export function openPool(rados: Rados, name: string, what: string, { signal }: Io): Promise<Pool> {
  return tried(`error opening ${what} ${name}`, rados.openPool(name, { signal }))
}

/** Names of all pools by their numbers. */
export async function poolNames({ mon }: Rados, { signal }: Io): Promise<ReadonlyMap<bigint, string>> {
  for await (const { map } of mon.watch.osdmap({ onetime: true, signal })) return map.poolNames
  return new Map()
}

/** The name of the pool that a placement group is in. @throws RadosFailure, which says `mistake` for what is none */
export async function poolOfPg(rados: Rados, pgid: string, mistake: string, io: Io): Promise<string> {
  const [, id] = /^(\d{1,18})\.[\da-f]{1,8}$/.exec(pgid) ?? []
  if (id === undefined) throw new RadosFailure(mistake)
  const name = (await poolNames(rados, io)).get(BigInt(id))
  if (name !== undefined) return name
  throw new RadosFailure(`error opening pool with id ${id}: (2) No such file or directory`)
}

/** Objects that are printed at once. */
const LINES = 1000

/** `ls [--all] [--pgid PGID] [--output FILE]` */
export async function list(job: PoolJob): Promise<void> {
  const { pool, words, flags, io } = job
  const { output } = flags
  if ((words[0] ?? '-') !== '-') throw new RadosFailure('ls prints to stdout: use --output to get a file')
  const chunks = joined(listing(job))
  if (output !== undefined)
    return tried(`error listing ${pool.name} into ${output}`, writeFile(output, mapped(chunks, encodeByteString)))
  const printed = (async () => {
    for await (const chunk of chunks) if (!(await printIfRead(io, chunk))) return
  })()
  await tried(`error listing ${pool.name}`, printed)
}

async function* listing({ objects, flags, op }: PoolJob): AsyncGenerator<string, void, undefined> {
  const { pgid: pg } = flags
  const allNamespaces = isAllNamespaces(flags)
  const listed = objects.list({ allNamespaces, ...op, ...(pg === undefined ? {} : { pg }) })
  const format = formatOf(flags)
  if (format === undefined) yield* mapped(listed, object => lineOf(object, allNamespaces))
  else {
    yield* formattedList(format, 'objects', mapped(listed, objectToJson))
    if (flags.prettyFormat === true) yield '\n'
  }
}

async function* mapped<T, U>(items: AsyncIterable<T>, map: (item: T) => U): AsyncGenerator<U, void, undefined> {
  for await (const item of items) yield map(item)
}

/** Joins short texts, so that they take fewer writes. */
async function* joined(texts: AsyncIterable<string>): AsyncGenerator<string, void, undefined> {
  const waiting: string[] = []
  for await (const text of texts) if (waiting.push(text) === LINES) yield waiting.splice(0).join('')
  if (waiting.length > 0) yield waiting.join('')
}

const lineOf = ({ namespace, oid, locator }: ListedObject, named: boolean): string =>
  `${named ? `${namespace}\t` : ''}${oid}${locator === '' ? '' : `\t${locator}`}\n`

function objectToJson({ namespace, oid: name, locator }: ListedObject): object {
  return { namespace, name, locator: locator === '' ? undefined : locator }
}

/** `purge POOL --yes-i-really-really-mean-it`: removes all objects. */
export async function purge({ rados, words: [name = ''], flags, io }: Job): Promise<void> {
  if (flags.meansIt !== true) {
    throw new RadosFailure(
      'WARNING:\n  This will PERMANENTLY DESTROY all objects from a pool with no way back.\n' +
        '  To confirm, follow pool with --yes-i-really-really-mean-it'
    )
  }
  const pool = (await openPool(rados, name, 'pool', io)).with({ full: 'try' })
  const removed = await removeAll(pool, pool.list({ allNamespaces: true, signal: io.signal }), flags)
  await print(io, `Removed ${removed} object${removed === 1 ? '' : 's'}\nsuccessfully purged pool ${name}\n`)
}

/** Default of `--concurrent-ios`. */
export const DEFAULT_CONCURRENT_IOS = 16

type Objects = AsyncIterable<ListedObject> | Iterable<ListedObject>

/** Removes objects, each with its namespace and locator. Those that are gone already count as well. */
export function removeAll(pool: Pool, objects: Objects, flags: Job['flags']): Promise<number> {
  const concurrency = sizeOf('concurrent-ios', flags.concurrentIos, DEFAULT_CONCURRENT_IOS)
  if (concurrency === 0) throw new RadosFailure("Invalid value for concurrent-ios: '0'")
  const remove = ({ oid, namespace, locator }: ListedObject): Promise<unknown> =>
    tried(`error removing ${pool.name}>${oid}`, ignoreErrno('ENOENT', pool.with({ namespace, locator }).remove(oid)))
  return forEachConcurrent(objects, remove, concurrency)
}
