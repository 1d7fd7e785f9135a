import { encodeByteString } from '@cephwire/codec'
import { writeFile } from 'node:fs/promises'
import { tell } from '../io.js'
import { contentOf, valueOf } from './attributes.js'
import { RadosFailure, tried } from './failure.js'
import { hexdump } from './hexdump.js'
import { print, printData } from './job.js'
import type { PoolJob } from './job.js'
import type { Io } from '../io.js'

/** Characters of a key that is printed as it is. Others are dumped. */
const printable = /^[ -~]*$/

/** `listomapkeys OBJECT` */
export async function listKeys({ pool, words: [oid = ''], io, op }: PoolJob): Promise<void> {
  const listed = (async () => {
    for await (const key of pool.listOmapKeys(oid, op)) await print(io, `${key}\n`)
  })()
  await tried(`error getting omap key set ${pool.name}/${oid}`, listed)
}

/** `listomapvals OBJECT` */
export async function listValues({ pool, words: [oid = ''], io, op }: PoolJob): Promise<void> {
  const listed = (async () => {
    for await (const [key, value] of pool.listOmap(oid, op)) {
      const bytes = encodeByteString(key)
      const named = printable.test(key) ? key : `key (${bytes.length} bytes):\n${hexdump(bytes)}`
      await print(io, `${named}\n${dumped('value', value)}`)
    }
  })()
  await tried(`error getting omap keys ${pool.name}/${oid}`, listed)
}

/** `getomapval OBJECT KEY [FILE]` */
export async function getValue({ pool, words: [oid = '', key = '', path], io, op }: PoolJob): Promise<void> {
  const place = `${pool.name}/${oid}/${key}`
  const value = (await tried(`error getting omap value ${place}`, pool.getOmap(oid, [key], op))).get(key)
  if (value !== undefined) return put('value', value, path, io)
  await print(io, `No such key: ${place}\n`)
  throw new RadosFailure('')
}

/** `setomapval OBJECT KEY [VALUE]` */
export async function setValue({ pool, words: [oid = '', key = '', given], flags, io, op }: PoolJob): Promise<void> {
  const value = await (flags.inputFile === undefined ? valueOf(given, io) : contentOf(flags.inputFile))
  await tried(`error setting omap value ${pool.name}/${oid}/${key}`, pool.setOmap(oid, [[key, value]], op))
}

/** `rmomapkey OBJECT KEY` */
export async function removeKey({ pool, words: [oid = '', key = ''], op }: PoolJob): Promise<void> {
  await tried(`error removing omap key ${pool.name}/${oid}/${key}`, pool.removeOmap(oid, [key], op))
}

/** `clearomap OBJECT...` */
export async function clear({ pool, words, op }: PoolJob): Promise<void> {
  for (const oid of words) await tried(`error clearing omap keys ${pool.name}/${oid}`, pool.clearOmap(oid, op))
}

/** `getomapheader OBJECT [FILE]` */
export async function getHeader({ pool, words: [oid = '', path], io, op }: PoolJob): Promise<void> {
  const header = await tried(`error getting omap header ${pool.name}/${oid}`, pool.getOmapHeader(oid, op))
  await put('header', header, path, io)
}

/** `setomapheader OBJECT VALUE` */
export async function setHeader({ pool, words: [oid = '', given = ''], flags, op }: PoolJob): Promise<void> {
  const value = flags.inputFile === undefined ? given : await contentOf(flags.inputFile)
  await tried(`error setting omap value ${pool.name}/${oid}`, pool.setOmapHeader(oid, value, op))
}

const dumped = (what: string, bytes: Uint8Array): string => `${what} (${bytes.length} bytes) :\n${hexdump(bytes)}\n`

/** Writes the bytes into a file, or dumps them on stdout. */
async function put(what: string, bytes: Uint8Array, path: string | undefined, io: Io): Promise<void> {
  if (path === undefined) return print(io, dumped(what, bytes))
  if (path === '-') return printData(io, bytes)
  await tell(io, `Writing to ${path}`)
  await tried(`error writing ${path}`, writeFile(path, bytes))
}
