/*
  A raw NBD client that can send anything. Its numbers come from the specification, not from the server's tables.
*/
import { connect } from 'node:net'
import { expect } from 'chai'
import type { AddressInfo, Socket } from 'node:net'

export const OPT = {
  exportName: 1,
  abort: 2,
  list: 3,
  startTls: 5,
  info: 6,
  go: 7,
  structured: 8,
  listMeta: 9,
  setMeta: 10
}
export const REP = { ack: 1, server: 2, info: 3, meta: 4 }
export const REP_ERR = { unsup: 2 ** 31 + 1, invalid: 2 ** 31 + 3, unknown: 2 ** 31 + 6, tooBig: 2 ** 31 + 9 }
export const CMD = { read: 0, write: 1, disc: 2, flush: 3, trim: 4, cache: 5, writeZeroes: 6, blockStatus: 7 }
export const FLAG = { fua: 1, noHole: 2, df: 4, reqOne: 8, fastZero: 16 }
export const ERR = { EPERM: 1, EIO: 5, EINVAL: 22, ENOSPC: 28, EOVERFLOW: 75, ENOTSUP: 95 }

export const uint = (bytes: number, value: number | bigint): Buffer =>
  Buffer.from(value.toString(16).padStart(2 * bytes, '0'), 'hex')

export const string = (text: string): Buffer => Buffer.concat([uint(4, Buffer.byteLength(text)), Buffer.from(text)])

export const optionBytes = (option: number, ...data: Buffer[]): Buffer =>
  Buffer.concat([Buffer.from('IHAVEOPT'), uint(4, option), uint(4, Buffer.concat(data).length), ...data])

export interface RequestFields {
  readonly type: number
  readonly flags?: number
  readonly cookie?: bigint
  readonly offset?: number | bigint
  /** Default: the length of `data`. */
  readonly length?: number
  readonly data?: Buffer
}

export function requestBytes(fields: RequestFields): Buffer {
  const { type, flags = 0, cookie = 1n, offset = 0, data = Buffer.alloc(0), length = data.length } = fields
  const header = [uint(4, 0x25609513), uint(2, flags), uint(2, type), uint(8, cookie), uint(8, offset), uint(4, length)]
  return Buffer.concat([...header, data])
}

export interface OptionReply {
  readonly type: number
  readonly data: Buffer
}

export interface Reply {
  cookie: bigint
  error: number
  message?: string
  data?: Buffer
  /** Descriptors of a block status reply, by the ID of their context. */
  status: [length: number, flags: number][][]
}

export class NbdClient {
  readonly socket: Socket
  readonly #chunks: AsyncIterator<Buffer, undefined>
  #buffered = Buffer.alloc(0)

  constructor(address: AddressInfo | string) {
    this.socket = typeof address === 'string' ? connect(address) : connect(address.port, address.address)
    this.socket.setNoDelay().on('error', () => undefined)
    this.#chunks = this.socket[Symbol.asyncIterator]() as AsyncIterator<Buffer, undefined>
  }

  /** Reads `length` bytes, or fewer if the server closes the connection first. */
  async read(length: number): Promise<Buffer> {
    const chunks: Buffer[] = [this.#buffered]
    for (let size = this.#buffered.length; size < length;) {
      const { value } = await this.#chunks.next().catch(() => ({ value: undefined }))
      if (value === undefined) break
      chunks.push(value)
      size += value.length
    }
    const bytes = Buffer.concat(chunks)
    this.#buffered = bytes.subarray(length)
    return bytes.subarray(0, length)
  }

  /** Returns the bytes that arrive until the server closes the connection. */
  readToEnd(): Promise<Buffer> {
    return this.read(Infinity)
  }

  async greet(clientFlags = 3): Promise<this> {
    expect((await this.read(18)).toString('latin1')).to.equal('NBDMAGICIHAVEOPT\0\x03')
    this.socket.write(uint(4, clientFlags))
    return this
  }

  /** Sends an option, and returns its replies up to the acknowledgement or the error. */
  async option(option: number, ...data: Buffer[]): Promise<OptionReply[]> {
    this.socket.write(optionBytes(option, ...data))
    const replies: OptionReply[] = []
    for (;;) {
      const header = await this.read(20)
      expect(header.subarray(0, 12)).to.deep.equal(Buffer.concat([uint(8, 0x3e889045565a9n), uint(4, option)]))
      const type = header.readUInt32BE(12)
      replies.push({ type, data: await this.read(header.readUInt32BE(16)) })
      if (type === REP.ack || type > 2 ** 31) return replies
    }
  }

  /** Lists or selects metadata contexts, and returns the names in the replies. */
  async contexts(option: number, queries: readonly string[]): Promise<string[]> {
    const replies = await this.option(option, string(''), uint(4, queries.length), ...queries.map(string))
    expect(replies.pop()!.type).to.equal(REP.ack)
    return replies.map(({ data }) => data.subarray(4).toString())
  }

  /** Runs a whole handshake. */
  async negotiate({ structured = true, contexts = [] as readonly string[] } = {}): Promise<this> {
    await this.greet()
    if (structured) await this.option(OPT.structured)
    if (contexts.length > 0) expect(await this.contexts(OPT.setMeta, contexts)).to.deep.equal(contexts)
    expect((await this.option(OPT.go, string(''), uint(2, 0))).at(-1)!.type).to.equal(REP.ack)
    return this
  }

  send(...requests: readonly RequestFields[]): void {
    this.socket.write(Buffer.concat(requests.map(requestBytes)))
  }

  /** Reads one simple reply without its data, or all chunks of one structured reply. */
  async reply(): Promise<Reply> {
    const reply: Reply = { cookie: 0n, error: 0, status: [] }
    for (;;) {
      const header = await this.read(16)
      reply.cookie = header.readBigUInt64BE(8)
      if (header.readUInt32BE() === 0x67446698) return { ...reply, error: header.readUInt32BE(4) }
      expect(header.readUInt32BE()).to.equal(0x668e33ef)
      const payload = await this.read((await this.read(4)).readUInt32BE())
      const type = header.readUInt16BE(6)
      if (type === 1) reply.data = payload.subarray(8)
      else if (type === 5) {
        reply.status[payload.readUInt32BE()] = Array.from({ length: (payload.length - 4) / 8 }, (_, i) => [
          payload.readUInt32BE(4 + 8 * i),
          payload.readUInt32BE(8 + 8 * i)
        ])
      } else if (type === 2 ** 15 + 1) {
        expect(payload.readUInt16BE(4)).to.equal(payload.length - 6)
        reply.error = payload.readUInt32BE()
        reply.message = payload.subarray(6).toString()
      } else expect([type, payload.length]).to.deep.equal([0, 0])
      if (header.readUInt16BE(4) === 1) return reply
    }
  }

  request(fields: RequestFields): Promise<Reply> {
    this.send(fields)
    return this.reply()
  }
}
