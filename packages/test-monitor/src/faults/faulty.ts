import type { AuthSession } from '@cephwire/auth/server'
import type { Transport } from '@cephwire/messenger'
import type { ServerAuthenticator, Wire } from '@cephwire/messenger/accept'
import type { ConnectionFaults } from './faults.js'

/** What the connection sends instead of a frame. */
interface FrameFate {
  readonly pieces: readonly Uint8Array[]
  /** Whether the connection closes after it. */
  readonly last: boolean
}

/** Counts the frames of a connection and applies the faults to each. */
export class FaultyOutput {
  readonly #faults: ConnectionFaults
  #frames = 0
  #bytes = 0
  #ended = false
  #stalled = false

  constructor(faults: ConnectionFaults) {
    this.#faults = faults
  }

  get frames(): number {
    return this.#frames
  }

  frame(pieces: readonly Uint8Array[]): FrameFate {
    if (this.#ended) return { pieces: [], last: true }
    this.#frames++
    const fate = this.#fateOf(this.#frames, pieces)
    this.#bytes += lengthOf(fate.pieces)
    this.#ended = fate.last
    return fate
  }

  #fateOf(n: number, pieces: readonly Uint8Array[]): FrameFate {
    const { dropAfterFrame, cutFrame, corruptFrame, stallAfterFrame, stallAtBytes, dropAfterByte } =
      this.#faults.current
    this.#stalled ||= stallAtBytes !== undefined && lengthOf(pieces) > stallAtBytes
    if (this.#stalled || (stallAfterFrame !== undefined && n > stallAfterFrame)) return { pieces: [], last: false }
    if (dropAfterFrame !== undefined && n > dropAfterFrame) return { pieces: [], last: true }
    if (cutFrame === n) return { pieces: firstBytes(pieces, Math.floor(lengthOf(pieces) / 2)), last: true }
    const sent = corruptFrame === n ? corrupted(pieces) : pieces
    if (dropAfterByte !== undefined && this.#bytes + lengthOf(sent) >= dropAfterByte) {
      return { pieces: firstBytes(sent, Math.max(0, dropAfterByte - this.#bytes)), last: true }
    }
    return { pieces: sent, last: dropAfterFrame === n }
  }
}

const lengthOf = (pieces: readonly Uint8Array[]): number => pieces.reduce((sum, piece) => sum + piece.length, 0)

function firstBytes(pieces: readonly Uint8Array[], length: number): Uint8Array[] {
  return [Buffer.concat(pieces).subarray(0, length)]
}

/** ceph_msg_footer, which begins with the checksum of the front. */
const FOOTER_BYTES = 21

/** Flips a bit that a checksum or a tag covers. In a message of msgr1 it is a bit of a checksum. */
function corrupted(pieces: readonly Uint8Array[]): Uint8Array[] {
  const bytes = Uint8Array.from(Buffer.concat(pieces))
  const at = Math.max(0, bytes.length - FOOTER_BYTES)
  if (bytes.length > 0) bytes[at] = bytes[at]! ^ 1
  return [bytes]
}

/** The transport of a monitor's connection. */
interface FaultyTransport extends Transport {
  /** Ends the handshake, in which each write is a frame. After it, faultyWire() counts the frames. */
  established(): void
  /** Closes after the next write. */
  finish(): void
  /** Closes after the write that is pending, or without one if none is. */
  finishPending(): void
}

/** How a connection reads from its peer. */
interface Hearing {
  /** What to wait for before reading on. */
  readonly held: () => Promise<void> | undefined
  /** Called whenever the peer sends something. */
  readonly alive: () => void
}

/** Applies the faults to the frames of a handshake, where each write is a frame. */
export function faultyTransport(transport: Transport, output: FaultyOutput, hearing: Hearing): FaultyTransport {
  let handshaking = true
  let finishing = false
  let writing = false
  return {
    remote: transport.remote,
    chunks: heard(transport.chunks, hearing),
    async write(bytes) {
      const { pieces, last } = handshaking ? output.frame([bytes]) : { pieces: [bytes], last: false }
      finishing ||= last
      writing = true
      for (const piece of pieces) await transport.write(piece)
      writing = false
      if (finishing) transport.destroy()
    },
    destroy: cause => transport.destroy(cause),
    established: () => (handshaking = false),
    finish: () => (finishing = true),
    finishPending() {
      if (finishing) return
      finishing = true
      // Frames of this turn begin their write on the next tick.
      process.nextTick(() => writing || transport.destroy())
    }
  }
}

async function* heard(
  chunks: AsyncIterable<Uint8Array>,
  { held, alive }: Hearing
): AsyncGenerator<Uint8Array, void, undefined> {
  for await (const chunk of chunks) {
    alive()
    await held()
    yield chunk
  }
}

interface FaultyWireInit {
  readonly faults: ConnectionFaults
  readonly output: FaultyOutput
  readonly transport: FaultyTransport
}

/** Applies the faults to the frames after the handshake. */
export function faultyWire(wire: Wire, { faults, output, transport }: FaultyWireInit): Wire {
  let shift = 0n
  transport.established()
  const send = (pieces: readonly Uint8Array[]): Uint8Array[] => {
    const fate = output.frame(pieces)
    if (fate.last && lengthOf(fate.pieces) > 0) transport.finish()
    else if (fate.last) transport.finishPending()
    return [...fate.pieces]
  }
  return {
    ...wire,
    message(message, seq, ackSeq) {
      const { seqGap = 0, repeatSeq = false } = faults.current
      shift += BigInt(seqGap) - (repeatSeq && seq > 1n ? 1n : 0n)
      return send(wire.message(message, seq + shift, ackSeq))
    },
    keepalive2: stamp => send(wire.keepalive2(stamp)),
    keepalive2Ack: stamp => (faults.current.silentKeepalive === true ? [] : send(wire.keepalive2Ack(stamp)))
  }
}

/** An AUTH_REQUEST is u8 mode, u32 type, string id, u64 global_id: the id starts here. */
const ID_AT = 5
const EACCES = -13

/** Refuses peers that reclaim a global_id, when the faults say so. */
export function faultyAuthenticator(session: AuthSession, faults: ConnectionFaults): ServerAuthenticator {
  return {
    begin(request) {
      const { refuseReclaim = false } = faults.current
      if (!refuseReclaim || !reclaims(request.payload)) return session.begin(request)
      return { kind: 'bad_method', result: EACCES, allowedMethods: [request.method], allowedModes: [2, 1] }
    },
    more: payload => session.more(payload)
  }
}

function reclaims(payload: Uint8Array): boolean {
  const view = new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
  const at = payload.length < ID_AT + 4 ? payload.length : ID_AT + 4 + view.getUint32(ID_AT, true)
  return at + 8 <= payload.length && view.getBigUint64(at, true) !== 0n
}
