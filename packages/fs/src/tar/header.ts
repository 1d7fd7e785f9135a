/*
  The header block                           POSIX.1-2001 ustar; "Basic Tar Format" of GNU tar

  The fields are given as they are stored. Their meaning depends on the extended headers before the block.
*/
import { decodeByteString, encodeByteString } from '@cephwire/codec/internal'

export const BLOCK_BYTES = 512

type Field = readonly [offset: number, length: number]

const TEXTS = { name: [0, 100], flag: [156, 1], linkname: [157, 100], magic: [257, 6], version: [263, 2] } as const
const NUMBERS = {
  mode: [100, 8],
  uid: [108, 8],
  gid: [116, 8],
  size: [124, 12],
  mtime: [136, 12],
  devmajor: [329, 8],
  devminor: [337, 8]
} as const
const CHECKSUM: Field = [148, 8]
/** The directory of a long name. GNU tar's own format has another magic, and other fields here. */
const PREFIX: Field = [345, 155]
const USTAR = { magic: 'ustar', version: '00' }
const GNU_MAGIC = 'ustar  '
const SPACE = 0x20

/** The fields of a block. An invalid number is NaN. */
export interface Header extends Readonly<Record<keyof typeof NUMBERS, number>> {
  /** The format that the magic stands for. A pax archive has ustar blocks. */
  readonly format: 'ustar' | 'gnu' | 'v7'
  readonly name: string
  readonly flag: string
  readonly linkname: string
}

/** Returns a field up to its first null byte. */
export function textAt(block: Buffer, [offset, length]: Field): string {
  const field = block.subarray(offset, offset + length)
  return decodeByteString(field.includes(0) ? field.subarray(0, field.indexOf(0)) : field)
}

/** Returns a field that is octal, empty, or in two's complement after a first byte of 0x80 or 0xff. Otherwise returns NaN. */
export function numberAt(block: Buffer, [offset, length]: Field): number {
  if (block[offset] === 0x80 || block[offset] === 0xff) {
    return Number(BigInt.asIntN(8 * length - 1, BigInt(`0x${block.toString('hex', offset, offset + length)}`)))
  }
  const text = block.toString('latin1', offset, offset + length)
  // Programs disagree on digits after a leading null byte.
  return /^ *[0-7]+([ \0]|$)/.test(text) ? parseInt(text, 8) : /^[ \0]*$/.test(text) ? 0 : NaN
}

/** Returns the sum of the bytes of a block, with spaces in place of the checksum. */
function checksumOf(bytes: Uint8Array | Int8Array): number {
  const [offset, length] = CHECKSUM
  let sum = length * SPACE
  for (let at = 0; at < BLOCK_BYTES; at++) if (at < offset || at >= offset + length) sum += bytes[at]!
  return sum
}

/** Returns the fields of a block, or undefined if its checksum is wrong. */
export function decodeHeader(block: Buffer): Header | undefined {
  const checksum = numberAt(block, CHECKSUM)
  // Some old programs sum signed bytes.
  if (checksum !== checksumOf(block) && checksum !== checksumOf(Int8Array.from(block))) return undefined
  const magic = textAt(block, [257, 8])
  const format = magic === USTAR.magic ? 'ustar' : magic === GNU_MAGIC ? 'gnu' : 'v7'
  const prefix = format === 'ustar' ? textAt(block, PREFIX) : ''
  const numbers = Object.entries(NUMBERS).map(([key, field]) => [key, numberAt(block, field)])
  return {
    ...(Object.fromEntries(numbers) as Record<keyof typeof NUMBERS, number>),
    format,
    name: (prefix && `${prefix}/`) + textAt(block, TEXTS.name),
    flag: textAt(block, TEXTS.flag),
    linkname: textAt(block, TEXTS.linkname)
  }
}

/** Returns a ustar block. The names must fit into their fields. A number that does not is written in base 256. */
export function encodeHeader(header: Partial<Header>): Buffer {
  const block = Buffer.alloc(BLOCK_BYTES)
  const fields: Partial<Record<string, string | number>> = { ...header, ...USTAR }
  const writeNumber = (value: number, [offset, length]: Field): void => {
    if (value < 8 ** (length - 1)) block.write(value.toString(8).padStart(length - 1, '0'), offset)
    else block.write(`80${value.toString(16).padStart(2 * length - 2, '0')}`, offset, 'hex')
  }
  for (const [key, [offset]] of Object.entries(TEXTS)) block.set(encodeByteString(String(fields[key] ?? '')), offset)
  for (const [key, field] of Object.entries(NUMBERS)) writeNumber(Number(fields[key] ?? 0), field)
  writeNumber(checksumOf(block), CHECKSUM)
  return block
}
