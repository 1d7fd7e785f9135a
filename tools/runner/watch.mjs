/**
 * `npm run test:watch`: runs tests after each change to the sources or tests of a package. A changed test file runs
 * alone. Any other change runs the tests of its package, without those that start real Ceph daemons.
 * `npm run test:watch -- FILE…` passes its arguments to `mocha --watch` instead.
 */
import { existsSync, watch } from 'node:fs'
import { join, relative } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { WITHOUT_REAL_CEPH, mocha, node, root, workspacePackages } from '@cephwire/build/workspace.mjs'

/** Editors save a file in several steps. */
const DEBOUNCE_MS = 100
const IDLE_MESSAGE = 'Waiting for changes in packages/*/src and packages/*/test. Press Ctrl-C to exit.'

const args = process.argv.slice(2)
if (args.length > 0) process.exit(await node([mocha, '--watch', ...args]))

/** Test files and test directories to run next. */
const queued = new Set()
let isRunning = false

async function drainQueue() {
  isRunning = true
  await setTimeout(DEBOUNCE_MS)
  for (const path of queued) {
    queued.delete(path)
    if (!existsSync(path)) continue
    console.log(`\nmocha ${relative(root, path)}`)
    await node([mocha, path, ...(path.endsWith('.test.ts') ? [] : WITHOUT_REAL_CEPH)])
  }
  isRunning = false
  console.log(IDLE_MESSAGE)
}

for (const { directory } of workspacePackages()) {
  const tests = join(root, directory, 'test')
  for (const folder of [join(root, directory, 'src'), tests].filter(existsSync)) {
    watch(folder, { recursive: true }, (_, name) => {
      if (!name?.endsWith('.ts')) return
      queued.add(name.endsWith('.test.ts') ? join(folder, name) : tests)
      if (!isRunning) void drainQueue()
    })
  }
}
console.log(IDLE_MESSAGE)
