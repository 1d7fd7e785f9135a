import { formatSockaddr, parseEntityAddr } from '@cephwire/codec'
import { RecordedSession } from '@cephwire/messenger/recorded'
import { FileError } from '../errors.js'
import { TcpFlag } from './segment.js'
import { Stream } from './stream.js'
import type { Side } from '@cephwire/messenger/frames'
import type { RecordedEvent } from '@cephwire/messenger/recorded'
import type { Endpoint, Segment } from './segment.js'
import type { Piece } from './stream.js'

/** An event on a connection, with sender and receiver. */
export interface Heard {
  readonly event: RecordedEvent
  /** `10.0.0.1:50000` */
  readonly from: string
  readonly to: string
}

/** Limits for a capture (docs/limits.md). */
interface ConnectionLimits {
  /** The most connections at the same time. If there are more, the one that was silent for longest is ended. */
  readonly maxConnections: number
  /** The most bytes that wait in all connections: segments out of order and unfinished frames. */
  readonly maxHeldBytes: number
}

const defaultLimits: ConnectionLimits = { maxConnections: 10_000, maxHeldBytes: 512 * 1024 * 1024 }

/** One TCP connection with its two directions. */
interface Connection {
  readonly client: Endpoint
  readonly names: Readonly<Record<Side, string>>
  readonly streams: Readonly<Record<Side, Stream>>
  readonly session: RecordedSession
  /** The first sequence number of the client, if it was captured. */
  readonly syn: number | undefined
  heldBytes: number
}

/** All connections of a capture. */
export class Connections {
  /** The connection that was silent for longest comes first. */
  readonly #open = new Map<string, Connection>()
  readonly #limits: ConnectionLimits
  #heldBytes = 0
  /** The number of connections of Ceph. */
  ofCeph = 0

  constructor(limits: ConnectionLimits = defaultLimits) {
    this.#limits = limits
  }

  /**
   * Takes a segment and returns the events that it completes.
   *
   * @throws FileError when too many bytes wait
   */
  push(segment: Segment): readonly Heard[] {
    const heard: Heard[] = []
    const key = keyOf(segment)
    let connection = this.#open.get(key)
    const isSyn = (segment.flags & (TcpFlag.Syn | TcpFlag.Ack)) === TcpFlag.Syn
    if (connection !== undefined && isSyn && connection.syn !== segment.sequence) {
      // A new connection uses the same addresses.
      heard.push(...this.#end(key, connection))
      connection = undefined
    }
    connection ??= open(segment)
    // Moves it to the end.
    this.#open.delete(key)
    this.#open.set(key, connection)
    if (!connection.session.foreign) heard.push(...this.#follow(connection, segment))
    const { client, server } = connection.streams
    if ((segment.flags & TcpFlag.Rst) !== 0 || (client.finished && server.finished))
      heard.push(...this.#end(key, connection))
    if (this.#open.size > this.#limits.maxConnections) {
      const [oldest] = this.#open
      heard.push(...this.#end(...oldest!))
    }
    return heard
  }

  /** Ends all connections and returns what was left. */
  end(): readonly Heard[] {
    return [...this.#open].flatMap(([key, connection]) => this.#end(key, connection))
  }

  #follow(connection: Connection, segment: Segment): readonly Heard[] {
    const { streams, client } = connection
    const { sequence, acknowledgment, flags, payload, missing } = segment
    const from = isSame(segment.source, client) ? 'client' : 'server'
    const stream = streams[from]
    const other = streams[from === 'client' ? 'server' : 'client']
    const isSyn = (flags & TcpFlag.Syn) !== 0
    if (isSyn) stream.begin(sequence + 1)
    const first = isSyn ? (sequence + 1) >>> 0 : sequence
    const heard = this.#say(connection, from, stream.push(first, payload, missing))
    if ((flags & TcpFlag.Fin) !== 0) stream.finish(first + payload.length + missing)
    if ((flags & TcpFlag.Ack) !== 0) other.acknowledge(acknowledgment)
    if (connection.session.foreign) for (const stream of Object.values(streams)) stream.end()
    this.#count(connection, streams.client.heldBytes + streams.server.heldBytes + connection.session.heldBytes)
    const { maxHeldBytes } = this.#limits
    if (this.#heldBytes > maxHeldBytes) {
      throw new FileError(`more than ${maxHeldBytes} bytes of it wait for others that are missing`)
    }
    return heard
  }

  #say(connection: Connection, from: Side, pieces: readonly Piece[]): readonly Heard[] {
    const { session } = connection
    const before = session.protocol
    const events = pieces.flatMap(({ bytes, missing }) => [
      ...(bytes.length === 0 ? [] : session.push(from, bytes)),
      ...(missing === 0 ? [] : session.lose(from, missing))
    ])
    if (session.protocol !== before) this.ofCeph++
    return events.map(event => named(connection, event))
  }

  #end(key: string, connection: Connection): readonly Heard[] {
    const { streams, session } = connection
    this.#open.delete(key)
    this.#count(connection, 0)
    const heard = (['client', 'server'] as const).flatMap(from => this.#say(connection, from, streams[from].end()))
    return [...heard, ...session.end().map(event => named(connection, event))]
  }

  #count(connection: Connection, heldBytes: number): void {
    this.#heldBytes += heldBytes - connection.heldBytes
    connection.heldBytes = heldBytes
  }
}

function named({ names }: Connection, event: RecordedEvent): Heard {
  return { event, from: names[event.from], to: names[event.from === 'client' ? 'server' : 'client'] }
}

/** Starts a connection with its first segment, or with the first that was captured. */
function open(segment: Segment): Connection {
  const { source, destination, sequence, flags } = segment
  const isSyn = (flags & TcpFlag.Syn) !== 0
  const isAnswer = (flags & TcpFlag.Ack) !== 0
  // The port of a client is usually the higher one.
  const fromClient = isSyn ? !isAnswer : source.port >= destination.port
  const [client, server] = fromClient ? [source, destination] : [destination, source]
  const streams = { client: new Stream(), server: new Stream() }
  if (isSyn && isAnswer) streams.client.begin(segment.acknowledgment)
  return {
    client,
    names: { client: nameOf(client), server: nameOf(server) },
    streams,
    session: new RecordedSession({ fromStart: isSyn }),
    syn: isSyn && !isAnswer ? sequence : undefined,
    heldBytes: 0
  }
}

/** A key that is the same for both directions. */
function keyOf({ source, destination }: Segment): string {
  const a = textOf(source)
  const b = textOf(destination)
  return a < b ? a + b : b + a
}

const textOf = ({ address, port }: Endpoint): string => `${Buffer.from(address).toString('latin1')}${port},`

function isSame(a: Endpoint, b: Endpoint): boolean {
  return a.port === b.port && Buffer.compare(a.address, b.address) === 0
}

/** `10.0.0.1:3300`, `[fd00::1]:3300` */
function nameOf({ address, port }: Endpoint): string {
  if (address.length === 4) return `${address.join('.')}:${port}`
  const words = Buffer.from(address).toString('hex').match(/.{4}/g)!
  return formatSockaddr(parseEntityAddr(`[${words.join(':')}]:${port}`))
}
