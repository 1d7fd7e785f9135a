import { createReadStream } from 'node:fs'
import { readAll } from '../io.js'
import { RadosFailure, tried } from './failure.js'
import { print, printData } from './job.js'
import type { PoolJob } from './job.js'
import type { Io } from '../io.js'

/** What was given as a word, or stdin. */
export async function valueOf(word: string | undefined, io: Io): Promise<Uint8Array> {
  return word === undefined ? readAll(io.stdin) : Buffer.from(word)
}

/** The bytes of a file that a flag names. @throws RadosFailure */
export async function contentOf(path: string): Promise<Uint8Array> {
  try {
    return await readAll(createReadStream(path))
  } catch (cause) {
    throw new RadosFailure(`error reading ${path}: ${(cause as Error).message}`, { cause })
  }
}

/** `listxattr OBJECT` */
export async function listXattrs({ pool, objects, words: [oid = ''], io, op }: PoolJob): Promise<void> {
  const all = await tried(`error getting xattr set ${pool.name}/${oid}`, objects.getXattrs(oid, op))
  await print(io, [...all.keys()].map(name => `${name}\n`).join(''))
}

/** `getxattr OBJECT NAME` */
export async function getXattr({ pool, objects, words: [oid = '', name = ''], io, op }: PoolJob): Promise<void> {
  const value = objects.getXattr(oid, name, op)
  await printData(io, await tried(`error getting xattr ${pool.name}/${oid}/${name}`, value))
}

/** `setxattr OBJECT NAME [VALUE]` */
export async function setXattr({ pool, objects, words: [oid = '', name = '', given], io, op }: PoolJob): Promise<void> {
  const value = await valueOf(given, io)
  await tried<unknown>(`error setting xattr ${pool.name}/${oid}/${name}`, objects.setXattr(oid, name, value, op))
}

/** `rmxattr OBJECT NAME` */
export async function removeXattr({ pool, objects, words: [oid = '', name = ''], op }: PoolJob): Promise<void> {
  await tried<unknown>(`error removing xattr ${pool.name}/${oid}/${name}`, objects.removeXattr(oid, name, op))
}
