import { AuthMethodRejectedError, ServiceId } from '@cephwire/auth'
import { CephError, errnoNumber, isError } from '@cephwire/codec'
import { commandReply, decodeFront, mgrCommandReply } from '@cephwire/messages'
import { FrameIntegrityError, PeerMismatchError } from '@cephwire/messenger'
import { destroyedBy } from '../abort.js'
import { MonOutcomeUnknownError, MonSessionError, printable, TargetError } from '../errors.js'
import { commandReplyOf } from '../requests/command.js'
import { answerOn } from '../session/mon-connection.js'
import { untilLeft } from './locate.js'
import type { Ticket, TicketStore } from '@cephwire/auth'
import type { Clock, Connection, Message, OutgoingMessage } from '@cephwire/messenger'
import type { MonTimeoutInit } from '../errors.js'
import type { CommandReply } from '../requests/command.js'
import type { TimeoutCause } from '../requests/silence.js'
import type { Daemon } from './locate.js'

/** A command for one daemon. */
export interface DaemonCommand {
  /** For errors: `tell osd.0 version`. */
  readonly what: string
  readonly prefix: string
  /** Finds the daemon; called for each attempt. */
  readonly locate: (signal: AbortSignal) => Promise<Daemon>
  /** Without a tid. */
  readonly encode: () => OutgoingMessage
  /** Resolves when another daemon takes the place of that one. */
  readonly left?: ((signal: AbortSignal) => Promise<void>) | undefined
  /** Whether to send it again when the connection is lost before the answer. Default: true. */
  readonly resend?: boolean | undefined
}

/** What authenticates this client to a daemon. It comes from the monitors. */
export interface DaemonCredentials {
  readonly globalId: bigint
  /** With a valid ticket for the daemon; undefined without cephx. */
  readonly tickets: TicketStore | undefined
}

/** What telling needs of the client. */
export interface TellOwner {
  readonly clock: Clock
  credentials(service: ServiceId, refused: Ticket | undefined, signal: AbortSignal): Promise<DaemonCredentials>
  connect(daemon: Daemon, credentials: DaemonCredentials, signal: AbortSignal): Promise<Connection>
}

const TID = 1n
/** Milliseconds from one attempt to the next: mgr_connect_retry_interval */
const INTERVAL = 1000
const EAGAIN = errnoNumber('EAGAIN')!

/**
 * Gives a daemon a command, on a connection for that alone. What fails on the way is tried again for as long as the
 * signal lets it, and the maps have such a daemon.
 *
 * @throws MonCommandError when the daemon refuses; TargetError; MonOutcomeUnknownError with `resend: false`, and for
 * an answer that does not verify; AuthError; the signal's reason
 */
export async function tellDaemon(
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  signal: AbortSignal
): Promise<CommandReply> {
  let refused: Ticket | undefined
  for (;;) {
    const started = owner.clock.now()
    try {
      return await attempt(command, owner, progress, refused, signal)
    } catch (error) {
      signal.throwIfAborted()
      progress.failed(error)
      // Try once with a new ticket: a daemon that was away may not know the secret of the old one.
      if (error instanceof RefusedTicket && refused === undefined) {
        refused = error.ticket
        continue
      }
      if (error instanceof RefusedTicket) throw error.cause
      if (!isRetryable(error)) throw error
    }
    await owner.clock.sleep(started + INTERVAL - owner.clock.now(), { signal })
  }
}

/** Used only in this module. */
class RefusedTicket extends Error {
  readonly ticket: Ticket

  constructor(cause: AuthMethodRejectedError, ticket: Ticket) {
    super(cause.message, { cause })
    this.ticket = ticket
  }
}

/** A daemon that was restarted is another peer. The next map has its new address. */
export const isRetryable = (error: unknown): boolean =>
  error instanceof PeerMismatchError ||
  (CephError.isCephError(error) &&
    !(error instanceof TargetError) &&
    (error as { retryable?: boolean }).retryable === true)

async function attempt(
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  refused: Ticket | undefined,
  signal: AbortSignal
): Promise<CommandReply> {
  progress.stage = 'locating'
  const daemon = await command.locate(signal)
  progress.daemon = daemon.name
  return untilLeft(daemon, command.left, signal, signal => told(daemon, command, owner, progress, refused, signal))
}

async function told(
  daemon: Daemon,
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  refused: Ticket | undefined,
  signal: AbortSignal
): Promise<CommandReply> {
  progress.stage = 'authorizing'
  const credentials = await owner.credentials(daemon.service, refused, signal)
  progress.stage = 'connecting'
  const connection = await owner.connect(daemon, credentials, signal).catch((error: unknown) => {
    const ticket = credentials.tickets?.get(daemon.service)
    if (!(error instanceof AuthMethodRejectedError) || ticket === undefined) throw error
    throw new RefusedTicket(error, ticket)
  })
  const answered = destroyedBy(signal, connection, async () => {
    connection.send({ ...command.encode(), tid: TID })
    progress.stage = 'sent'
    progress.mayHaveExecuted = true
    return answerOn(connection[Symbol.asyncIterator](), isAnswer, daemon.name)
  })
  const reply = await answered.catch((cause: unknown) => {
    // After a corrupt answer the command must not be executed again: the next answer would be no better.
    const once = command.resend === false || cause instanceof FrameIntegrityError
    throw once && progress.stage === 'sent' ? new MonOutcomeUnknownError(command.what, { cause }) : cause
  })
  await connection.close()
  return replyOf(reply, daemon, command.prefix)
}

const isAnswer = ({ type, tid }: Message): boolean =>
  tid === TID && (type === commandReply.type || type === mgrCommandReply.type)

/** @throws MonSessionError if the caller has to try again; MonCommandError for a negative code; CodecError */
function replyOf(message: Message, { name, service }: Daemon, prefix: string): CommandReply {
  const reply = decodeFront(message.type === commandReply.type ? commandReply : mgrCommandReply, message)
  // The OSD does not lead the placement group any more: Objecter::handle_command_reply
  if (reply.r === -EAGAIN && service === ServiceId.Osd)
    throw new MonSessionError(`${name} says: ${printable(reply.rs, 1024)}`)
  return commandReplyOf(reply, message.data, prefix)
}

/** Why a manager is waited for. */
export const NO_MGR: TimeoutCause = { reason: 'no-mgr', hint: 'no manager is active: start ceph-mgr' }

/** How far a command for a daemon has come, to explain a timeout. */
export class TellProgress {
  /** `lost`: it was sent, and the connection ended without a valid answer. */
  stage: 'locating' | 'authorizing' | 'connecting' | 'sent' | 'lost' = 'locating'
  /** `osd.3`, once it is known. */
  daemon = ''
  mayHaveExecuted = false
  #last: unknown

  /** An attempt has failed with this. */
  failed(error: unknown): void {
    this.#last = error
    if (this.stage === 'sent') this.stage = 'lost'
  }

  /**
   * @param explain explains the silence of the monitors, while the daemon is not known yet
   */
  facts(explain: () => TimeoutCause | undefined): Partial<MonTimeoutInit> {
    return { mayHaveExecuted: this.mayHaveExecuted, ...this.silence(explain) }
  }

  silence(explain: () => TimeoutCause | undefined): TimeoutCause | undefined {
    if (this.stage === 'locating' || this.stage === 'authorizing') return explain()
    if (this.stage === 'sent') {
      return { reason: 'slow', hint: `${this.daemon} keeps the connection and has not answered: it may need longer` }
    }
    const why = isError(this.#last) ? `: ${printable(this.#last.message, 1024)}` : ''
    const trouble = this.stage === 'lost' ? 'has given no answer that counts' : 'cannot be reached'
    return { reason: 'unreachable', hint: `${this.daemon} ${trouble}${why}` }
  }
}
