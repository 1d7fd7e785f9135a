/** Counterpart of `librados -w follow` (tools/bench/librados.c): a client that scale.mts drives, with one step for each line of input. */
import { readFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { connect } from '@cephwire/rados'

const WATCHES = 16
const SPREAD_OBJECTS = 8000

const rados = await connect()
const pool = await rados.openPool('bench')
const data = Buffer.alloc(16)

function cpuTime(): number {
  const { user, system } = process.cpuUsage()
  return user + system
}

/** Returns the CPU time of the main thread in microseconds. V8 compiles and collects garbage on other threads too. */
const mainThreadTime = (): number => parseInt(readFileSync('/proc/thread-self/schedstat', 'latin1'), 10) / 1000

let stall = 0
/** Records the longest block of the event loop. Time in which its thread does not run is not counted. */
function measureStalls(): void {
  let last = mainThreadTime()
  setInterval(() => {
    const now = mainThreadTime()
    stall = Math.max(stall, now - last)
    last = now
  }, 5)
}

for await (const step of createInterface({ input: process.stdin })) {
  if (step === 'watch') {
    for (let i = 0; i < WATCHES; i++) {
      await pool.writeFull(`o${i}`, data)
      await pool.watch(`o${i}`).ready()
    }
  } else if (step === 'sync') {
    // The list is that of the latest osdmap.
    await rados.listPools()
    await pool.writeFull('o0', data)
  } else if (step === 'spread') {
    for (let i = 0; i < SPREAD_OBJECTS; i++) await pool.writeFull(`o${i}`, data)
  } else if (step === 'stalls') measureStalls()
  const kib = Number(/VmHWM:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1])
  console.log(JSON.stringify({ cpu: cpuTime(), memory: kib / 1024, stall }))
}
process.exit()
