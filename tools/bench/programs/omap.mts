/**
 * Lists an omap of 100,000 entries of 100 bytes with `cephwire rados` or `rados`, and prints the time of the whole command as JSON.
 * Usage: `omap.mjs cephwire|rados listomapkeys|listomapvals`, after `omap.mjs prepare`.
 */
import { execSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { connect } from '@cephwire/rados'

const PAGES = 100
const PAGE_SIZE = 1000

const [tool, command = ''] = process.argv.slice(2)
if (tool === 'prepare') {
  const rados = await connect()
  const pool = await rados.openPool('bench')
  for (let page = 0; page < PAGES; page++) {
    const entries = Array.from({ length: PAGE_SIZE }, (_, i) => [`key-${page}-${i}`, randomBytes(100)] as const)
    await pool.setOmap('omap', entries)
  }
  await rados.close()
} else {
  const program = tool === 'cephwire' ? 'node node_modules/cephwire/bin/cephwire.cjs rados' : 'rados'
  const start = performance.now()
  execSync(`${program} -p bench ${command} omap`, { stdio: ['ignore', 'ignore', 'inherit'] })
  console.log(JSON.stringify({ time: (performance.now() - start) * 1000 }))
}
