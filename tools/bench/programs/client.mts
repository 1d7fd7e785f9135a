/** Counterpart of tools/bench/librados.c on the built Cephwire packages, with the same options and output. */
import { readFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { connect } from '@cephwire/mon-client'
import type { MonClientOptions } from '@cephwire/mon-client'

const WARM_UP_MS = 1000
/** Warm-up for commands and small objects, whose rate rises until V8 has optimized their code. */
const JIT_WARM_UP_MS = 8000
const SMALL_OBJECT_BYTES = 4096
const MEASURED_MS = 1500
const OBJECTS = 16

const { values } = parseArgs({
  options: {
    mode: { type: 'string', short: 'm', default: 'crc' },
    work: { type: 'string', short: 'w', default: 'command' },
    outstanding: { type: 'string', short: 't', default: '1' },
    bytes: { type: 'string', short: 'b', default: '4096' },
    allocate: { type: 'boolean' },
    whole: { type: 'boolean' },
    traced: { type: 'boolean' }
  }
})
const { mode, work } = values
const options = { msMode: mode } as MonClientOptions

if (values.traced === true) {
  const { tracingChannel } = await import('node:diagnostics_channel')
  const ignore = (): void => undefined
  for (const name of ['ceph:mon:command', 'ceph:rados:op']) {
    tracingChannel(name).subscribe({ start: ignore, end: ignore, asyncStart: ignore, asyncEnd: ignore, error: ignore })
  }
}

/** Runs one operation and resolves to its completion time, which excludes closing a client. */
type Operation = () => Promise<number>

async function connectOnce(): Promise<number> {
  const client = await connect(options)
  if (work === 'connect') await client.command('fsid')
  else for await (const { map } of client.watch.osdmap()) if (map.maxOsd > 0) break
  const done = performance.now()
  await client.close()
  return done
}

async function command(): Promise<Operation> {
  const client = await connect(options)
  return async () => {
    await client.command('fsid')
    return performance.now()
  }
}

/** Workers access the objects round-robin, and each reads into its own buffer, unless `--allocate` or `--whole` is given. */
async function objects(): Promise<() => Operation> {
  const rados = await (await import('@cephwire/rados')).connect(options)
  const pool = await rados.openPool('bench')
  const data = Buffer.alloc(Number(values.bytes), 1)
  for (let i = 0; i < OBJECTS; i++) await pool.writeFull(`o${i}`, data)
  let next = 0
  return () => {
    const sized = values.allocate === true ? { length: data.length } : { into: Buffer.alloc(data.length) }
    const target = values.whole === true ? {} : sized
    return async () => {
      const name = `o${next++ % OBJECTS}`
      await (work === 'read' ? pool.read(name, target) : pool.writeFull(name, data))
      return performance.now()
    }
  }
}

async function makeWorkers(): Promise<() => Operation> {
  if (work === 'read' || work === 'write') return objects()
  const operation = work === 'command' ? await command() : connectOnce
  return () => operation
}

const makeWorker = await makeWorkers()
let times: number[] = []
let stop = false
const workers = Array.from({ length: Number(values.outstanding) }, async () => {
  const operate = makeWorker()
  while (!stop) {
    const start = performance.now()
    times.push((await operate()) - start)
  }
})
const isSmallRequest = ['command', 'read', 'write'].includes(work) && Number(values.bytes) <= SMALL_OBJECT_BYTES
await setTimeout(isSmallRequest ? JIT_WARM_UP_MS : WARM_UP_MS)
const before = process.cpuUsage()
times = []
await setTimeout(MEASURED_MS)
stop = true
await Promise.all(workers)
const { user, system } = process.cpuUsage(before)
times.sort((a, b) => a - b)
// process.resourceUsage() would count the memory of the process before exec(), too.
const kib = Number(/VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1])
const figures = {
  time: times[times.length >> 1]! * 1000,
  rate: times.length / (MEASURED_MS / 1000),
  cpu: (user + system) / times.length,
  memory: kib / 1024
}
console.log(JSON.stringify(figures))
process.exit()
