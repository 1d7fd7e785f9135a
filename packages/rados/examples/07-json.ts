import { connect, stringifyJson } from '@cephwire/rados'

const rados = await connect()
console.log(stringifyJson(await rados.listPools()))
await rados.close()
