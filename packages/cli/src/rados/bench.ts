/*
  Benchmarks of a pool                       src/common/obj_bencher.cc

  Objects, their content and the notes about a run are those of `rados`, so that one program reads and removes what the other
  has written.
*/
import { randomInt } from 'node:crypto'
import { writeFile } from 'node:fs/promises'
import { hostname } from 'node:os'
import { decode, encode, utimeFromMillis } from '@cephwire/codec'
import { record, s32, u64 } from '@cephwire/codec/struct'
import { AllocHintFlag } from '@cephwire/messages/osd-ops'
import { isErrno } from '@cephwire/rados'
import { tell, write } from '../io.js'
import { formatLocal } from '../terminal/units.js'
import { BenchReport, short } from './bench-report.js'
import { RadosFailure, tried } from './failure.js'
import { formatOf, formatted } from './format.js'
import { isAllNamespaces, numberOf, print, sizeOf } from './job.js'
import { DEFAULT_CONCURRENT_IOS, removeAll } from './pools.js'
import { blockSize } from './transfer.js'
import type { Value } from '@cephwire/codec/struct'
import type { ListedObject, Pool, WriteOp } from '@cephwire/rados'
import type { PoolJob } from './job.js'

/** Notes about a run, in an object of its own. */
const notesCodec = record({
  objectSize: u64,
  /** Writes that were made. */
  ops: s32,
  /** The process, which is in the names of the objects. */
  pid: s32,
  opSize: u64
})
type Notes = Value<typeof notesCodec>

const NOTES = 'benchmark_last_metadata'
const OMAP_ENTRIES = 1024

const PREFIX = 'benchmark_data'
const HOST_PREFIX = `${PREFIX}_${hostname().slice(0, 29)}`
const prefixOf = (pid: number): string => `${HOST_PREFIX}_${pid}`
const perObject = ({ objectSize, opSize }: Notes): number => Math.max(1, Number(objectSize / opSize))

/** The object of an operation, and where in it. */
function placeOf(notes: Notes, index: number): { readonly oid: string; readonly offset: number } {
  const each = perObject(notes)
  const oid = `${prefixOf(notes.pid)}_object${Math.floor(index / each)}`
  return { oid, offset: (index % each) * Number(notes.opSize) }
}

/** What an operation writes: a text with its number, then only `z`. */
function headOf(index: number, size: number): Uint8Array {
  return Buffer.from(`${`I'm the ${String(index).padStart(16)}th op!`.slice(0, size - 1)}\0`)
}

/** `bench SECONDS write|seq|rand` */
export async function bench(job: PoolJob): Promise<void> {
  const { words, flags } = job
  const [time = '', mode = ''] = words
  const seconds = time === 'max' ? 2 ** 31 - 1 : numberOf('seconds', time)
  const concurrent = sizeOf('concurrent-ios', flags.concurrentIos, DEFAULT_CONCURRENT_IOS)
  if (concurrent === 0) throw new RadosFailure('error during benchmark: (22) Invalid argument')
  const run = { job, concurrent, seconds, notesName: flags.runName ?? NOTES }
  if (mode !== 'write' && mode !== 'seq' && mode !== 'rand') {
    throw new RadosFailure(`bench: takes write, seq or rand, not ${mode}`)
  }
  if (mode !== 'write' && (flags.blockSize ?? flags.objectSize) !== undefined) {
    throw new RadosFailure("-b|--block_size option can be used only with 'write' bench test")
  }
  if (mode !== 'write' && flags.toXattr === true) throw new RadosFailure('bench: --xattr is only for write')
  if (flags.output !== undefined) {
    if (formatOf(flags) === undefined) throw new RadosFailure('bench: --output needs --format')
    // A wrong path shows before any object is written.
    await save(flags.output, '')
  }
  await say(job, `hints = ${flags.noHints === true ? 0 : 1}\n`)
  if (mode === 'write') return writeBench(run)
  await readBench(run, await notesFor(run, 'running a read benchmark'), mode)
}

/** The notes about the run before this one. @param what needs them */
async function notesFor({ job, notesName }: Run, what: string): Promise<Notes> {
  const notes = await readNotes(job.pool, notesName)
  if (notes !== undefined) return notes
  await tell(job.io, `Must write data before ${what}!`)
  throw new RadosFailure('error during benchmark: (2) No such file or directory')
}

interface Run {
  readonly job: PoolJob
  readonly concurrent: number
  /** 0: until ^C. */
  readonly seconds: number
  readonly notesName: string
}

/** Does operations, several at a time, until the time is over, ^C, or `most` of them are done. */
async function repeat(
  { job, concurrent, seconds }: Run,
  report: BenchReport,
  most: number,
  one: (index: number) => Promise<unknown>
): Promise<void> {
  const deadline = seconds === 0 ? Infinity : performance.now() + seconds * 1000
  const isOver = (): boolean => performance.now() >= deadline || job.io.signal.aborted || report.started >= most
  const worker = async (): Promise<void> => {
    while (!isOver()) {
      const end = report.begin()
      await tried('error during benchmark', one(report.started - 1))
      end()
    }
  }
  const collects = formatOf(job.flags) !== undefined
  const stop = report.printEachSecond(text => void print(job.io, text).catch(() => undefined), collects, timeFor(job))
  try {
    await Promise.all(Array.from({ length: concurrent }, worker))
  } finally {
    stop()
  }
}

async function writeBench(run: Run): Promise<void> {
  const { job, concurrent, seconds, notesName } = run
  const { pool, flags } = job
  const isAgain = flags.reuseBench === true
  const notes = isAgain ? await notesFor(run, 'using reuse_bench for a write benchmark') : newNotes(job)
  const [objectSize, opSize] = [Number(notes.objectSize), Number(notes.opSize)]
  const objects = sizeOf('max-objects', flags.maxObjects, 0)
  const what = `${concurrent} concurrent writes of ${opSize} bytes to objects of size ${objectSize}`
  await sayWhen(job, `Maintaining ${what} for up to ${seconds} seconds or ${objects} objects\n`)
  await sayWhen(job, `Object prefix: ${prefixOf(notes.pid)}\n`)
  const report = new BenchReport(opSize, objectSize)
  await repeat(run, report, objects === 0 ? Infinity : objects * perObject(notes), async index => {
    const { oid, offset } = placeOf(notes, index)
    const data = Buffer.alloc(opSize, 'z')
    data.set(headOf(index, opSize))
    await writeTo(job, pool.writeOp(oid), notes, data, offset).run()
  })
  const settings = {
    concurrent_ios: `${concurrent}`,
    object_size: `${objectSize}`,
    op_size: `${opSize}`,
    seconds_to_run: `${seconds}`,
    max_objects: `${objects}`,
    object_prefix: prefixOf(notes.pid)
  }
  await printSummary(job, report, 'write', settings)
  const written = { ...notes, ops: report.finished }
  await tried('error during benchmark', pool.writeFull(notesName, encode(notesCodec, written)))
  if (flags.noCleanup === true) return
  await sayWhen(job, 'Cleaning up (deleting benchmark objects)\n')
  const began = performance.now()
  await removeRun(job, written, notesName)
  await sayWhen(job, `Clean up completed and total clean up time :${short((performance.now() - began) / 1000)}\n`)
}

function newNotes(job: PoolJob): Notes {
  const objectSize = Math.max(1, sizeOf('object-size', job.flags.objectSize, blockSize(job)))
  const opSize = Math.min(blockSize(job), objectSize)
  return { objectSize: BigInt(objectSize), ops: 0, pid: process.pid, opSize: BigInt(opSize) }
}

const HINTS =
  AllocHintFlag.SequentialWrite | AllocHintFlag.SequentialRead | AllocHintFlag.AppendOnly | AllocHintFlag.Immutable

/** Adds what the flags want to have written: by default the object. */
function writeTo({ flags }: PoolJob, op: WriteOp, notes: Notes, data: Uint8Array, offset: number): WriteOp {
  const { toObject, toOmap, toXattr, noHints } = flags
  if (toObject === true || (toOmap ?? toXattr) === undefined) {
    const sizes = { objectSize: Number(notes.objectSize), writeSize: Number(notes.opSize) }
    if (noHints !== true) op = op.setAllocHint({ ...sizes, flags: HINTS })
    op = op.write(data, { offset })
  }
  if (toOmap === true) op = op.setOmap([[`bench-omap-key-${offset}`, data]])
  return toXattr === true ? op.setXattr(`bench-xattr-key-${offset}`, data) : op
}

async function readBench(run: Run, notes: Notes, mode: 'seq' | 'rand'): Promise<void> {
  const { pool, flags, io } = run.job
  const opSize = Number(notes.opSize)
  const report = new BenchReport(opSize, Number(notes.objectSize))
  const rest = Buffer.alloc(opSize, 'z')
  const { omapAfter: after = '', omapPrefix: prefix = '' } = flags
  const most = sizeOf('omap-read-max-return', flags.omapMost, OMAP_ENTRIES)
  let wrong = 0
  await repeat(run, report, mode === 'seq' ? notes.ops : Infinity, async next => {
    const index = mode === 'seq' ? next : randomInt(notes.ops)
    const { oid, offset } = placeOf(notes, index)
    const op = flags.toOmap === true ? pool.readOp(oid).listOmap({ after, prefix, limit: most }) : undefined
    if (op !== undefined && flags.toObject !== true) {
      await op.run()
      return
    }
    const range = { offset, length: opSize }
    const data = op === undefined ? await pool.read(oid, range) : (await op.read(range).run()).results[1]
    if (flags.noVerify === true) return
    const head = headOf(index, opSize)
    const isRight = rest.subarray(head.length).equals(data.subarray(head.length)) && data.length === opSize
    if (isRight && Buffer.from(head).equals(data.subarray(0, head.length))) return
    wrong++
    await tell(io, `${oid} is not correct!`)
  })
  await printSummary(run.job, report, 'read')
  if (wrong > 0) throw new RadosFailure('error during benchmark: (5) Input/output error')
}

async function printSummary(
  job: PoolJob,
  report: BenchReport,
  what: 'write' | 'read',
  settings: Readonly<Record<string, string>> = {}
): Promise<void> {
  const { flags, io } = job
  const format = formatOf(flags)
  if (format === undefined) return print(io, timeFor(job)() + report.summary(what))
  const text = `${formatted(format, 'bench', { ...settings, ...report.toJson(what) }).trimEnd()}\n`
  await (flags.output === undefined ? print(io, text) : save(flags.output, text))
}

function save(path: string, text: string): Promise<void> {
  return tried(`error writing ${path}`, writeFile(path, text))
}

/** What stands in front of a line: nothing, or the time with `--show-time`. */
function timeFor({ flags }: PoolJob): () => string {
  return () => (flags.showTime === true ? `${formatLocal(utimeFromMillis(Date.now()))} ` : '')
}

const sayWhen = (job: PoolJob, text: string): Promise<void> => say(job, timeFor(job)() + text)

/** Tells people something. Beside JSON or XML it goes to stderr. */
function say({ flags, io }: PoolJob, text: string): Promise<void> {
  return formatOf(flags) === undefined ? print(io, text) : write(io.stderr, text)
}

async function readNotes(pool: Pool, name: string): Promise<Notes | undefined> {
  try {
    const bytes = await pool.read(name)
    return bytes.length === 0 ? undefined : decode(notesCodec, bytes)
  } catch (error) {
    if (isErrno(error, 'ENOENT')) return undefined
    throw error
  }
}

/** Removes what a run has written, then its notes. */
async function removeRun(job: PoolJob, notes: Notes, notesName: string): Promise<void> {
  const { pool, flags } = job
  const { namespace = '', objectLocator: locator = '' } = flags
  const count = Math.ceil(notes.ops / perObject(notes))
  const objects = Array.from({ length: count }, (_, i) => {
    return { oid: `${prefixOf(notes.pid)}_object${i}`, namespace, locator }
  })
  await removeObjects(job, objects)
  await tried('error during cleanup', pool.remove(notesName))
}

async function removeObjects(
  job: PoolJob,
  objects: Iterable<ListedObject> | AsyncIterable<ListedObject>
): Promise<void> {
  const removed = await removeAll(job.pool, objects, job.flags)
  await sayWhen(job, `Removed ${removed} object${removed === 1 ? '' : 's'}\n`)
}

/**
 * `cleanup [--run-name NAME] [--prefix PREFIX] [--all]`: removes the last run by its notes. Without notes, it looks for objects
 * with the prefix.
 */
export async function cleanUp(job: PoolJob): Promise<void> {
  const { pool, flags, io } = job
  const { runName = NOTES, prefix = HOST_PREFIX } = flags
  if (!prefix.startsWith(PREFIX)) {
    const why = 'error during cleanup: (22) Invalid argument'
    throw new RadosFailure(`Specified --prefix invalid, it must begin with "${PREFIX}"\n${why}`)
  }
  const [noted, used] = [new Set<string>(), new Set<string>()]
  for await (const { oid, namespace } of pool.list({ allNamespaces: isAllNamespaces(flags), signal: io.signal })) {
    if (oid === runName) noted.add(namespace)
    if (oid.startsWith(prefix)) used.add(namespace)
  }
  for (const namespace of [...used].sort()) {
    const there = { ...job, pool: pool.with({ namespace }), flags: { ...flags, namespace } }
    const notes = noted.has(namespace) ? await tried('error during cleanup', readNotes(there.pool, runName)) : undefined
    if (notes !== undefined) await removeRun(there, notes, runName)
    else {
      await say(job, 'Warning: using slow linear search\n')
      await removeObjects(there, withPrefix(there, prefix))
    }
  }
}

async function* withPrefix({ pool, io }: PoolJob, prefix: string): AsyncGenerator<ListedObject, void, undefined> {
  for await (const object of pool.list({ signal: io.signal })) if (object.oid.startsWith(prefix)) yield object
}
