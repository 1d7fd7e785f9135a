import { hostname } from 'node:os'
import { connect } from '@cephwire/rados'

const rados = await connect()
const pool = await rados.openPool('data')

const lock = await pool.lock('cluster', 'leader', { description: hostname() })
// Other clients now get EBUSY.
const { lockers } = await pool.listLockers('cluster', 'leader')
console.log(lockers.map(({ description }) => description))
await lock.release()
await rados.close()
