import { AuthMethodRejectedError, ServiceId } from '@cephwire/auth'
import { CephError, Errno, formatEntityAddrvec, isError } from '@cephwire/codec'
import { commandReply, decodeFront, mgrCommandReply } from '@cephwire/messages'
import { FrameIntegrityError, PeerMismatchError } from '@cephwire/messenger'
import { destroyOnAbort } from '../abort.js'
import { MonOutcomeUnknownError, MonSessionError, printable, TargetError } from '../errors.js'
import { commandReplyOf } from '../requests/command.js'
import { readReply } from '../session/mon-connection.js'
import { untilReplaced } from './locate.js'
import type { Ticket, TicketStore } from '@cephwire/auth'
import type { Clock, Connection, Message, OutgoingMessage } from '@cephwire/messenger'
import type { MonTimeoutInit } from '../errors.js'
import type { CommandReply } from '../requests/command.js'
import type { TimeoutCause } from '../requests/timeout-cause.js'
import type { Daemon } from './locate.js'

/** A `tell` command for a manager, OSD or MDS. */
export interface DaemonCommand {
  /** Description of the command for error messages, such as `tell osd.0 version`. */
  readonly operation: string
  readonly prefix: string
  /** The full command line, if it contains more than `prefix`. It may contain secrets. */
  readonly line?: string | undefined
  /** Looks up the daemon's addresses. Called again for each attempt. */
  readonly locate: (signal: AbortSignal) => Promise<Daemon>
  /** Encodes the command message, without a tid. */
  readonly encode: () => OutgoingMessage
  /** Resolves when the located daemon is replaced, as in a manager failover. Default: polls `locate`. */
  readonly replaced?: ((signal: AbortSignal) => Promise<void>) | undefined
  /** Whether to resend the command if the connection drops before the reply. Default: true. */
  readonly resend?: boolean | undefined
}

/** The global_id and tickets, issued by the monitors, that authenticate this client to a daemon. */
export interface DaemonCredentials {
  readonly globalId: bigint
  /** Ticket store that contains a valid ticket for the daemon. Undefined without cephx. */
  readonly tickets: TicketStore | undefined
}

/** The client methods that tellDaemon() depends on. */
export interface TellOwner {
  readonly clock: Clock
  credentials(service: ServiceId, rejected: Ticket | undefined, signal: AbortSignal): Promise<DaemonCredentials>
  connect(daemon: Daemon, credentials: DaemonCredentials, signal: AbortSignal): Promise<Connection>
}

const TID = 1n
/** Interval between attempts to deliver a command (mgr_connect_retry_interval). */
const RETRY_INTERVAL_MS = 1000
/** Interval between lookups of a daemon that has not replied yet. */
const RELOCATE_INTERVAL_MS = 10_000

/**
 * Sends a command to a daemon over a dedicated connection. Retries transient failures until the signal is aborted or
 * the daemon disappears from the maps.
 *
 * @throws MonCommandError if the daemon returns an error
 * @throws MonOutcomeUnknownError if the connection drops with `resend: false`, or if the reply fails its integrity
 *   check
 * @throws TargetError, AuthError or the signal's reason
 */
export async function tellDaemon(
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  signal: AbortSignal
): Promise<CommandReply> {
  let rejected: Ticket | undefined
  for (;;) {
    const started = owner.clock.now()
    try {
      return await attempt(command, owner, progress, rejected, signal)
    } catch (error) {
      signal.throwIfAborted()
      progress.failed(error)
      // Retry once with a new ticket: a daemon that was down may lack the rotating secret for the old ticket.
      if (error instanceof TicketRejectedError && rejected === undefined) {
        rejected = error.ticket
        continue
      }
      if (error instanceof TicketRejectedError) throw error.cause
      if (!isRetryable(error)) throw error
    }
    await owner.clock.sleep(started + RETRY_INTERVAL_MS - owner.clock.now(), { signal })
  }
}

/** Internal error that carries the ticket that a daemon rejected. Never reaches the caller. */
class TicketRejectedError extends Error {
  readonly ticket: Ticket

  constructor(cause: AuthMethodRejectedError, ticket: Ticket) {
    super(cause.message, { cause })
    this.ticket = ticket
  }
}

/**
 * Returns whether an attempt may be retried. A PeerMismatchError means that the daemon restarted; the next map has its
 * new address.
 */
export const isRetryable = (error: unknown): boolean =>
  error instanceof PeerMismatchError ||
  (CephError.isCephError(error) &&
    !(error instanceof TargetError) &&
    (error as { retryable?: boolean }).retryable === true)

async function attempt(
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  rejected: Ticket | undefined,
  signal: AbortSignal
): Promise<CommandReply> {
  progress.stage = 'locating'
  const daemon = await command.locate(signal)
  progress.daemon = daemon.name
  const replaced = command.replaced ?? (signal => untilMoved(daemon, command, owner.clock, signal))
  return untilReplaced(daemon, replaced, signal, signal =>
    sendCommand(daemon, command, owner, progress, rejected, signal)
  )
}

/** Resolves when the maps no longer list the command's target at the daemon's addresses. */
async function untilMoved(daemon: Daemon, { locate }: DaemonCommand, clock: Clock, signal: AbortSignal): Promise<void> {
  try {
    do await clock.sleep(RELOCATE_INTERVAL_MS, { signal })
    while (formatEntityAddrvec((await locate(signal)).addrs) === formatEntityAddrvec(daemon.addrs))
  } catch (error) {
    if (!(error instanceof TargetError)) throw error
  }
}

async function sendCommand(
  daemon: Daemon,
  command: DaemonCommand,
  owner: TellOwner,
  progress: TellProgress,
  rejected: Ticket | undefined,
  signal: AbortSignal
): Promise<CommandReply> {
  progress.stage = 'authorizing'
  const credentials = await owner.credentials(daemon.service, rejected, signal)
  progress.stage = 'connecting'
  const connection = await owner.connect(daemon, credentials, signal).catch((error: unknown) => {
    const ticket = credentials.tickets?.get(daemon.service)
    if (!(error instanceof AuthMethodRejectedError) || ticket === undefined) throw error
    throw new TicketRejectedError(error, ticket)
  })
  const replied = destroyOnAbort(signal, connection, async () => {
    connection.send({ ...command.encode(), tid: TID })
    progress.stage = 'sent'
    progress.mayHaveExecuted = true
    return readReply(connection[Symbol.asyncIterator](), isReply, daemon.name)
  })
  const reply = await replied.catch((cause: unknown) => {
    // Do not execute the command again after a corrupt reply: the next reply would be no better.
    const once = command.resend === false || cause instanceof FrameIntegrityError
    throw once && progress.stage === 'sent' ? new MonOutcomeUnknownError(command.operation, { cause }) : cause
  })
  await connection.close()
  return replyOf(reply, daemon, command.prefix, command.line)
}

const isReply = ({ type, tid }: Message): boolean =>
  tid === TID && (type === commandReply.type || type === mgrCommandReply.type)

/**
 * Decodes a daemon's reply to a command.
 *
 * @throws MonSessionError if the command must be retried
 * @throws MonCommandError for a negative result code
 * @throws CodecError if the reply is malformed
 */
function replyOf(message: Message, { name, service }: Daemon, prefix: string, line?: string): CommandReply {
  const reply = decodeFront(message.type === commandReply.type ? commandReply : mgrCommandReply, message)
  // The OSD is no longer the PG's primary: see Objecter::handle_command_reply.
  if (reply.r === -Errno.EAGAIN && service === ServiceId.Osd)
    throw new MonSessionError(`${name} returned EAGAIN: ${printable(reply.rs, 1024)}`)
  return commandReplyOf(reply, message.data, prefix, line)
}

/** Timeout cause reported when the cluster has no active manager. */
export const NO_MGR: TimeoutCause = { reason: 'no-mgr', hint: 'no manager is active: start ceph-mgr' }

/** Records the progress of a command to a daemon, so that a timeout can report its cause. */
export class TellProgress {
  /**
   * Current stage of the command. `lost` means that the command was sent, but the connection closed without a valid
   * reply.
   */
  stage: 'locating' | 'authorizing' | 'connecting' | 'sent' | 'lost' = 'locating'
  /** Name of the daemon, such as `osd.3`. Empty until the daemon has been located. */
  daemon = ''
  mayHaveExecuted = false
  #lastError: unknown

  /** Records the error of a failed attempt. */
  failed(error: unknown): void {
    this.#lastError = error
    if (this.stage === 'sent') this.stage = 'lost'
  }

  /**
   * Returns the details for a MonTimeoutError.
   *
   * @param explain returns the timeout cause while the command is still waiting for the monitors
   */
  timeoutDetails(explain: () => TimeoutCause | undefined): Partial<MonTimeoutInit> {
    return { mayHaveExecuted: this.mayHaveExecuted, ...this.timeoutCause(explain) }
  }

  timeoutCause(explain: () => TimeoutCause | undefined): TimeoutCause | undefined {
    if (this.stage === 'locating' || this.stage === 'authorizing') return explain()
    if (this.stage === 'sent') {
      return { reason: 'slow', hint: `${this.daemon} is connected but has not replied: it may need more time` }
    }
    const why = isError(this.#lastError) ? `: ${printable(this.#lastError.message, 1024)}` : ''
    const problem = this.stage === 'lost' ? 'sent no valid reply' : 'cannot be reached'
    return { reason: 'unreachable', hint: `${this.daemon} ${problem}${why}` }
  }
}
