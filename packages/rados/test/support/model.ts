import { isDeepStrictEqual } from 'node:util'
import { FIRST_MISMATCH } from '@cephwire/messages/osd-ops'
import { expect } from 'chai'
import { collect } from './collect.js'
import { answerOf } from './python.js'
import type { Random } from '@cephwire/codec/testing'
import type { Pool } from '@cephwire/rados'
import type { Python, PythonAnswer } from './python.js'

/** What an object should hold. */
interface Truth {
  readonly data: Buffer
  readonly xattrs: ReadonlyMap<string, string>
  readonly omap: ReadonlyMap<string, string>
}

export interface ModelInit {
  readonly pool: Pool
  readonly random: Random
  /** Whether to go on after so many operations. */
  readonly goesOn: (done: number) => boolean
  readonly objects?: number
  /** Operations on their way at the same time. */
  readonly outstanding?: number
  /** Does half of the reads, always where nothing else is on its way to the object. */
  readonly python?: Pick<Python, 'ask'>
}

const NEW: Truth = { data: Buffer.alloc(0), xattrs: new Map(), omap: new Map() }
const MISSING: PythonAnswer = { errno: 2 }
const MAX_BYTES = 5000
const WRITES = 12

/** One question about an object: as python3-rados asks it, as we do, and the right answer. */
type Read = readonly [python: string, ours: (pool: Pool, oid: string) => unknown, right: (now: Truth) => unknown]

const readData: Read = [
  'io.read(o, io.stat(o)[0] + 1)',
  (pool, oid) => pool.read(oid),
  ({ data }) => data.toString('latin1')
]
/** Data is asked for twice as often. */
const READS: readonly Read[] = [
  readData,
  readData,
  ['io.stat(o)[0]', async (pool, oid) => (await pool.stat(oid)).size, ({ data }) => data.length],
  ['sorted(io.get_xattrs(o))', (pool, oid) => pool.getXattrs(oid), ({ xattrs }) => sorted(xattrs)],
  ['omap(o)', (pool, oid) => collect(pool.listOmap(oid)), ({ omap }) => sorted(omap)]
]

export interface ModelCounts {
  operations: number
  reads: number
  /** Reads that python3-rados did. */
  byPython: number
}

/**
 * Does random operations, many at a time, and compares every answer with a Map in memory: the method of Ceph's own
 * RadosModel.
 */
export async function followModel(init: ModelInit): Promise<ModelCounts> {
  const { pool, random, goesOn, objects = 50, outstanding = 16, python } = init
  const truths = new Map<string, Truth>()
  const running = new Set<Promise<void>>()
  /** Objects that are being read. A question that is asked again, since its answer was lost, would see later writes. */
  const read = new Set<string>()
  /** How many operations are on their way to each object. */
  const busy = new Map<string, number>()
  const counts: ModelCounts = { operations: 0, reads: 0, byPython: 0 }

  const check = async (oid: string, [expression, ours, right]: Read): Promise<void> => {
    const now = truths.get(oid)
    const expected: PythonAnswer = now === undefined ? MISSING : { value: right(now) }
    counts.reads++
    // Only our own operations on one object have an order.
    const isAlone = (busy.get(oid) ?? 1) === 1
    const isPythons = python !== undefined && isAlone && counts.byPython < counts.reads / 2
    if (isPythons) counts.byPython++
    const answer = isPythons
      ? await lastAnswer(() => python.ask(expression, oid), expected)
      : await answerOf(() => ours(pool, oid))
    const how = isPythons ? 'by python3-rados' : isAlone ? 'by ours' : 'by ours, while writes were on their way'
    expect(answer, `${oid}: ${expression}, ${how}`).to.deep.equal(expected)
  }

  /** Writes to one object are done in their order, so the truth of an answer is known when it is asked for. */
  const step = async (oid: string): Promise<void> => {
    const now = truths.get(oid)
    const change = (next: Partial<Truth> | undefined): void => {
      if (next === undefined) truths.delete(oid)
      else truths.set(oid, { ...(now ?? NEW), ...next })
    }
    const bytes = Buffer.alloc(1 + random.below(MAX_BYTES), random.below(256))
    const [name, value] = [`k${random.below(10)}`, `${random.below(1e9)}`]
    const data = now?.data ?? NEW.data
    const offset = random.below(data.length + 1)
    const what = random.below(WRITES + READS.length)
    const question = READS[what - WRITES]
    if (question !== undefined) {
      read.add(oid)
      await check(oid, question)
      return
    }
    switch (what) {
      case 0:
        change({ data: bytes })
        await pool.writeFull(oid, bytes)
        return
      case 1:
      case 2:
        change({ data: Buffer.concat([data, bytes]) })
        await pool.append(oid, bytes)
        return
      case 3: {
        const next = Buffer.alloc(Math.max(data.length, offset + bytes.length))
        data.copy(next)
        bytes.copy(next, offset)
        change({ data: next })
        await pool.write(oid, bytes, { offset })
        return
      }
      case 4:
        // Only an object that exists can be cut.
        if (now !== undefined) change({ data: data.subarray(0, offset) })
        await pool.truncate(oid, offset)
        return
      case 5: {
        change(undefined)
        const answer = await answerOf(() => pool.remove(oid).then(() => null))
        expect(answer, `${oid}: remove`).to.deep.equal(now === undefined ? MISSING : { value: null })
        return
      }
      case 6:
        change({ xattrs: new Map([...(now?.xattrs ?? []), [name, value]]) })
        await pool.setXattr(oid, name, Buffer.from(value))
        return
      case 7:
        change({ omap: new Map([...(now?.omap ?? []), [name, value]]) })
        await pool.setOmap(oid, [[name, Buffer.from(value)]])
        return
      case 8: {
        const end = offset + bytes.length
        const next = end < data.length ? Buffer.from(data).fill(0, offset, end) : data.subarray(0, offset)
        // Zeros make no object.
        if (now !== undefined) change({ data: next })
        await pool.writeOp(oid).zero({ offset, length: bytes.length }).run()
        return
      }
      case 9: {
        const next = Buffer.alloc(Math.max(data.length, offset + 4 * bytes.length))
        data.copy(next)
        next.fill(bytes, offset, offset + 4 * bytes.length)
        change({ data: next })
        await pool
          .writeOp(oid)
          .writeSame(bytes, { offset, length: 4 * bytes.length })
          .run()
        return
      }
      case 10: {
        const [from, to] = ['k3', 'k6']
        if (now !== undefined) change({ omap: new Map([...now.omap].filter(([key]) => key < from || key >= to)) })
        const answer = await answerOf(() =>
          pool
            .writeOp(oid)
            .assertExists()
            .removeOmapRange(from, to)
            .run()
            .then(() => null)
        )
        expect(answer, `${oid}: remove a range`).to.deep.equal(now === undefined ? MISSING : { value: null })
        return
      }
      default: {
        // All or nothing: the comparison is true every second time.
        const expected = bytes.length % 2 === 0 ? data : Buffer.concat([data, Buffer.of(1)])
        const isSame = expected === data
        if (isSame) change({ data: bytes, xattrs: new Map([...(now?.xattrs ?? []), [name, value]]) })
        const op = pool.writeOp(oid).setXattr(name, value).compareExtent(expected).writeFull(bytes)
        const answer = await answerOf(() => op.run().then(() => null))
        expect(answer, `${oid}: compare and write`).to.deep.equal(
          isSame ? { value: null } : { errno: FIRST_MISMATCH + data.length }
        )
      }
    }
  }

  for (; goesOn(counts.operations); counts.operations++) {
    let oid
    do oid = `model${random.below(objects)}`
    while (read.has(oid))
    busy.set(oid, (busy.get(oid) ?? 0) + 1)
    const begun = step(oid)
    // A write that ends meanwhile must not let others begin.
    const reads = read.has(oid)
    const one = begun.finally(() => {
      busy.set(oid, busy.get(oid)! - 1)
      if (reads) read.delete(oid)
      running.delete(one)
    })
    // The first failure ends the run; others must not end the process.
    one.catch(() => undefined)
    running.add(one)
    if (running.size >= outstanding) await Promise.race(running)
  }
  await Promise.all(running)
  busy.clear()
  for (let i = 0; i < objects; i++) for (const question of new Set(READS)) await check(`model${i}`, question)
  return counts
}

/**
 * When an OSD has just taken the place of another, that one still answers clients that have not heard of it either, from
 * before: librados was seen to read such an answer once in 20,000 times.
 */
async function lastAnswer(ask: () => Promise<PythonAnswer>, expected: PythonAnswer): Promise<PythonAnswer> {
  for (let tries = 1; ; tries++) {
    const answer = await ask()
    if (isDeepStrictEqual(answer, expected) || tries === 5) return answer
    await new Promise(resolve => setTimeout(resolve, 500))
  }
}

const sorted = (entries: ReadonlyMap<string, string>): readonly (readonly [string, string])[] => [...entries].sort()
