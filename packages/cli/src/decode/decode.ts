import { CEPH_FEATURES_ALL, CephError, CephFeature } from '@cephwire/codec'
import { parseOwnFlags } from '../argparse/own-flags.js'
import { ExitCode, OutputError, UsageError } from '../errors.js'
import { readInput } from '../files.js'
import { tell, write, writeData } from '../io.js'
import { escapeLine, stringify } from '../terminal/escape.js'
import { explanation } from './explain.js'
import { decodableTypes } from './types.js'
import type { Io } from '../io.js'
import type { Decodable, Decoded } from './types.js'

/** What to print of each object. */
type Mode = 'json' | 'check' | 'explain'

/** Prints encoded objects. Those that do not decode are reported on stderr, and the others are still printed. */
export async function decodeCommand(args: readonly string[], io: Io): Promise<number> {
  const { values, words } = parseOwnFlags('decode', args)
  const { list = false, check = false, explain = false, pcap, format } = values
  if ([list, check, explain, pcap !== undefined].filter(Boolean).length > 1) {
    throw new UsageError('decode: takes one of --list, --check, --explain and --pcap')
  }
  if (pcap !== undefined) {
    if (pcap === '' || words.length > 0) throw new UsageError('decode: expected --pcap FILE')
    return (await import('../pcap/decode-pcap.js')).decodePcap(pcap, format ?? 'plain', io)
  }
  if (format !== undefined) throw new UsageError('decode: --format needs --pcap')
  if (list) {
    if (words.length > 0) throw new UsageError('decode: --list takes no words')
    await write(io.stdout, [...decodableTypes.keys(), ''].join('\n'))
    return ExitCode.Ok
  }
  const [typeName, ...files] = words
  if (explain && files.length === 0) files.push('-')
  if (typeName === undefined || files.length === 0) throw new UsageError('decode: expected TYPE FILE...')
  if (files.filter(file => file === '-').length > 1) throw new UsageError('decode: - can be given once')
  const type = decodableTypes.get(typeName)
  if (type === undefined) throw new UsageError(`decode: no type ${typeName}; "cephwire decode --list" names them`)
  let exitCode: number = ExitCode.Ok
  for (const file of files) {
    if (!(await decodeFile(type, file, explain ? 'explain' : check ? 'check' : 'json', io))) exitCode = ExitCode.Failed
  }
  return exitCode
}

/** @returns whether it decoded and, for `check`, encodes to the same bytes */
async function decodeFile(type: Decodable, file: string, mode: Mode, io: Io): Promise<boolean> {
  try {
    const bytes = await readInput(file, io)
    // The table comes first, so that it shows the fields up to a fault.
    if (mode === 'explain') await writeData(io.stdout, `${explanation(type, bytes).join('\n')}\n`)
    const decoded = type.decode(bytes)
    if (mode !== 'explain') await writeData(io.stdout, `${stringify(decoded.json)}\n`)
    if (mode !== 'check') return true
    const difference = firstDifference(decoded)
    const verdict = difference === undefined ? 'the same bytes' : `other bytes from offset ${difference}`
    await tell(io, escapeLine(`${file}: encodes to ${verdict}`))
    return difference === undefined
  } catch (error) {
    if (!CephError.isCephError(error) || error instanceof OutputError) throw error
    const message = error.code === 'ERR_CEPH_CLI_FILE' ? error.message : `${file}: no ${type.name}: ${error.message}`
    await tell(io, escapeLine(message))
    return false
  }
}

/** Peers with different encodings: current releases, before Nautilus, before addresses had versions, the oldest. */
const peers = [
  CEPH_FEATURES_ALL,
  CEPH_FEATURES_ALL & ~CephFeature.SERVER_NAUTILUS,
  CEPH_FEATURES_ALL & ~CephFeature.SERVER_NAUTILUS & ~CephFeature.MSG_ADDR2,
  0n
]

/** The offset from which the value encodes to other bytes, for the peer that fits best. Undefined if it does not. */
function firstDifference(decoded: Decoded): number | undefined {
  const { bytes } = decoded
  let best = 0
  for (const features of peers) {
    let again: Uint8Array
    try {
      again = decoded.encode(features)
    } catch (error) {
      if (!CephError.isCephError(error)) throw error
      continue
    }
    let same = 0
    while (same < bytes.length && bytes[same] === again[same]) same++
    if (same === bytes.length && same === again.length) return undefined
    best = Math.max(best, same)
  }
  return best
}
