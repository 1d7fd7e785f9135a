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

let stall = 0
/** Records the longest block of the event loop. Time in which the process does not run is not counted. */
function measureStalls(): void {
  let last = { cpu: cpuTime(), wall: performance.now() }
  setInterval(() => {
    const now = { cpu: cpuTime(), wall: performance.now() }
    stall = Math.max(stall, Math.min(now.cpu - last.cpu, 1000 * (now.wall - last.wall)))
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
