import { createReadStream } from 'node:fs'
import { FileError, OutputError, ExitCode } from '../errors.js'
import { fileMessage } from '../files.js'
import { writeData } from '../io.js'
import { BytesIn } from '../bytes-in.js'
import { packetsOf } from './capture.js'
import { Connections } from './connections.js'
import { entryOf, jsonLine, plainLine } from './entry.js'
import { isKnownLink, segmentOf } from './segment.js'
import type { Io } from '../io.js'
import type { Heard } from './connections.js'

const printers = { plain: plainLine, json: jsonLine } as const

/**
 * Prints the frames in a network capture, a line for each.
 *
 * @throws FileError if the capture cannot be read to the end, and if it has no connection of Ceph
 */
export async function decodePcap(file: string, format: keyof typeof printers, io: Io): Promise<number> {
  const print = printers[format]
  const input = new BytesIn(file === '-' ? io.stdin : createReadStream(file, { signal: io.signal }), 'a packet')
  const connections = new Connections()
  let began: number | undefined
  let time = 0
  const say = async (heard: readonly Heard[]): Promise<void> => {
    if (heard.length > 0) await writeData(io.stdout, heard.map(one => `${print(entryOf(one, time))}\n`).join(''))
  }
  let failure: unknown
  let strange: number | undefined
  try {
    for await (const packet of packetsOf(input)) {
      began ??= packet.at
      time = (packet.at - began) / 1e6
      if (!isKnownLink(packet.linkType)) strange = packet.linkType
      const segment = segmentOf(packet)
      if (segment !== undefined) await say(connections.push(segment))
    }
  } catch (error) {
    if (error instanceof OutputError) throw error
    failure = error
  } finally {
    await input.close()
  }
  io.signal.throwIfAborted()
  await say(connections.end())
  if (failure !== undefined) throw new FileError(`${file}: ${fileMessage(failure)}`, { cause: failure })
  if (connections.ofCeph > 0) return ExitCode.Ok
  const link = strange === undefined ? '' : `; packets of link type ${strange} are not read`
  throw new FileError(`${file}: no connection of Ceph was found in it${link}`)
}
