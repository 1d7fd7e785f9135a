/*
  A program that does not close its client. Usage: forgetful.mjs CONF PATH. It prints its global id.
*/
import { connect } from '@cephwire/fs'

const fs = await connect({ conf: process.argv[2]! })
const handle = await fs.open(process.argv[3]!, 'w')
await handle.write('not closed')
console.log(String(fs.mon.globalId))
