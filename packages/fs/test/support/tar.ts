/*
  Archives that are written by hand, and GNU tar
*/
import { execFileSync } from 'node:child_process'
import { encodeByteString } from '@cephwire/codec/internal'

export const END = Buffer.alloc(1024)

export interface Member {
  readonly name: string
  /** Type flag. Default: a regular file. */
  readonly type?: string
  readonly target?: string
  readonly data?: string | Buffer
  readonly mode?: number
  /** Size in the header. Default: that of `data`. */
  readonly size?: number
  readonly device?: readonly [major: number, minor: number]
  readonly pax?: Readonly<Record<string, string | Buffer>>
}

export const padded = (bytes: Buffer): Buffer => Buffer.concat([bytes, Buffer.alloc(-bytes.length & 511)])

function recordOf([keyword, value]: [string, string | Buffer]): Buffer {
  const rest = Buffer.concat([` ${keyword}=`, value, '\n'].map(bytesOf))
  let length = rest.length
  while (length !== rest.length + String(length).length) length++
  return Buffer.concat([Buffer.from(String(length)), rest])
}

const bytesOf = (value: string | Buffer): Buffer =>
  typeof value === 'string' ? Buffer.from(encodeByteString(value)) : value

/** Changes a header, and gives it the right checksum. */
export function withChecksum(block: Buffer, change?: (block: Buffer) => unknown): Buffer {
  change?.(block)
  const sum = block.fill(' ', 148, 156).reduce((sum, byte) => sum + byte, 0)
  block.write(`${sum.toString(8).padStart(6, '0')}\0`, 148)
  return block
}

/** Encodes one member of an archive, without the code under test. Its mtime is 1,000,000 s unless `pax` has another. */
export function memberOf({ name, type = '0', target = '', data = '', mode = 0o644, ...rest }: Member): Buffer {
  const { size = bytesOf(data).length, device: [major, minor] = [0, 0], pax } = rest
  const block = Buffer.alloc(512)
  const texts = { 0: name, 156: type, 157: target, 257: 'ustar\x0000' }
  for (const [at, text] of Object.entries(texts)) block.set(bytesOf(text), Number(at))
  const numbers = { 100: mode, 108: 0, 116: 0, 124: size, 136: 1_000_000, 329: major, 337: minor }
  for (const [at, value] of Object.entries(numbers)) {
    block.write(value.toString(8).padStart(at === '124' || at === '136' ? 11 : 7, '0'), Number(at))
  }
  withChecksum(block)
  const records = pax && memberOf({ name: 'pax', type: 'x', data: Buffer.concat(Object.entries(pax).map(recordOf)) })
  return Buffer.concat([records ?? Buffer.alloc(0), block, padded(bytesOf(data))])
}

export const archiveOf = (...members: readonly Member[]): Buffer => Buffer.concat([...members.map(memberOf), END])

/** Returns a file in GNU's sparse format 1.0, with the numbers of its map as they are given. */
export const sparseMember = (name: string, size: number, map: string, data: string): Member => ({
  name: 'GNUSparseFile.0/file',
  pax: { 'GNU.sparse.major': '1', 'GNU.sparse.minor': '0', 'GNU.sparse.name': name, 'GNU.sparse.realsize': `${size}` },
  data: Buffer.concat([padded(Buffer.from(`${map.replaceAll(' ', '\n')}\n`)), Buffer.from(data)])
})

/** Runs GNU tar, and returns its output. Throws with its messages if it fails. */
export const gnuTar = (args: readonly string[], input?: Buffer): Buffer =>
  execFileSync('tar', args, {
    input,
    maxBuffer: 2 ** 28,
    stdio: 'pipe',
    env: { ...process.env, LC_ALL: 'C', TZ: 'UTC' }
  })
