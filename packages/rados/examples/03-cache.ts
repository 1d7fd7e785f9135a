import { connect } from '@cephwire/rados'

const rados = await connect()
const pool = await rados.openPool('data')
await pool.writeFull('settings', 'blue')

let settings: string | undefined
const watch = pool.watch('settings')
await watch.ready()
const listening = (async () => {
  // A `{ kind: 'gap' }` event after an interruption invalidates the cache too.
  while ((await watch.next()).done !== true) settings = undefined
})()
const read = async (): Promise<string> => (settings ??= await pool.read('settings', { encoding: 'utf8' }))

console.log(await read())
await pool.writeFull('settings', 'green')
await pool.notify('settings', 'changed') // resolves when all watchers have acknowledged it
console.log(await read())

await watch.close()
await listening
await rados.close()
