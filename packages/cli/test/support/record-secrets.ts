import crypto from 'node:crypto'
import { appendFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { writeHeapSnapshot } from 'node:v8'
import type { KeyObject } from 'node:crypto'

/*
  Preloaded with --import. Appends every secret that the program passes to node:crypto to the file CANARY_SECRETS, and writes
  a heap snapshot to CANARY_HEAP on exit.
*/
const { CANARY_SECRETS: file = '', CANARY_HEAP: heap = '' } = process.env

const record = (secret: unknown): void => {
  if (secret instanceof Uint8Array) appendFileSync(file, `${Buffer.from(secret).toString('hex')}\n`)
}

const { createHmac, createSecretKey } = crypto
crypto.createHmac = (algorithm, key, options) => {
  record(key)
  return createHmac(algorithm, key, options)
}
crypto.createSecretKey = (key: crypto.BinaryLike, encoding?: BufferEncoding): KeyObject => {
  record(key)
  return typeof key === 'string' ? createSecretKey(key, encoding) : createSecretKey(key)
}
syncBuiltinESMExports()

if (heap !== '') process.once('exit', () => void writeHeapSnapshot(heap))
