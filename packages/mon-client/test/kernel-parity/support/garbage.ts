import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

setFlagsFromString('--expose-gc')
const gc = runInNewContext('gc') as () => void

/** Runs the garbage collector until unreachable objects have been collected. */
export async function collectGarbage(): Promise<void> {
  for (let i = 0; i < 3; i++) {
    await setImmediate()
    gc()
  }
}
