import type { Message, OutgoingMessage } from '@cephwire/messenger'
import type { Suspect } from './poison.js'

/** Options of a single request to the monitors. */
export interface RequestOptions {
  /** Aborts the request, which rejects with the signal's reason. The session stays open. */
  readonly signal?: AbortSignal | undefined
  /** Timeout in milliseconds; 0 for no limit. Default: the client's `commandTimeout`. */
  readonly timeout?: number | undefined
  /**
   * Whether to resend the request if the session is lost before the reply. If true, the request is executed at least
   * once, possibly twice. If false, it is executed at most once, and a lost session rejects it with
   * MonOutcomeUnknownError. Default: true.
   */
  readonly resend?: boolean | undefined
}

/** The timeout and the abort signal of a call. */
export type WaitOptions = Pick<RequestOptions, 'signal' | 'timeout'>

/** A request to a monitor or manager before it is assigned a tid: how to encode it and how to decode its reply. */
export interface Request<T> extends RequestOptions {
  /** Name of the operation in errors and diagnostics, such as `command osd pool create`. */
  readonly operation: string
  /** Encodes the message with the given tid. Called for every transmission. */
  readonly encode: (tid: bigint) => OutgoingMessage
  /** Called each time the message is written to a session. Unlike `encode`, never called while there is no session. */
  readonly onSent?: () => void
  /** Clock time from which the timeout counts, if the caller began to wait before this request. Default: now. */
  readonly since?: number
  /** Size in bytes of the caller's input data, which stays in memory until the request settles. Default: 0. */
  readonly inputBytes?: number
  /** Message type of the reply. */
  readonly replyType: number
  /** Whether the request changes nothing in the cluster, so that it is safe to retransmit. */
  readonly readOnly?: boolean
  /** Whether a read-only request is retransmitted at a constant interval. Default: the interval doubles each time. */
  readonly skipsBackoff?: boolean
  /**
   * Possible causes of a timeout, to report in the MonTimeoutError. If undefined, the client does not ping the monitor
   * to diagnose a timeout.
   */
  readonly timeoutHints?: TimeoutHints | undefined
  /**
   * Returns whether a message of `replyType` is the reply to this request. Needed only for replies that carry no tid.
   */
  readonly isReply?: (message: Message) => boolean
  /**
   * Another request whose reply this request is waiting for. If set, this request is never sent. Instead,
   * `Requests.release()` settles it by calling its `decode`.
   */
  readonly waitsFor?: Request<unknown>
  /** Whether the request is internal to the client. An internal request does not keep the process alive. */
  readonly background?: boolean
  /** Decodes the reply. If it throws, the request rejects with that error. */
  readonly decode: (reply: Message) => T
}

/** A request without the caller's options: only its encoding and the decoding of its reply. */
export type BareRequest<T> = Omit<Request<T>, keyof RequestOptions>

/** A request that has a tid and waits for its reply. Times are clock times in milliseconds; Infinity means never. */
export interface PendingRequest extends Suspect {
  readonly request: Request<unknown>
  /** Timeout in milliseconds; 0 for no limit. */
  readonly timeout: number
  readonly started: number
  /** Resumes `Requests.run()`, which calls `outcome` to get the result or to throw the error. */
  readonly settle: (outcome: () => unknown) => void
  /** Removes the listener from the caller's abort signal. */
  readonly unsubscribe: (() => void) | undefined
  readonly expireAt: number
  /** Time at which the monitor is pinged to diagnose why the reply has not arrived. */
  probeAt: number
  /** Time of the next retransmission on the same session. */
  retransmitAt: number
  sentAt: number | undefined
  /** Number of transmissions on all sessions. */
  attempts: number
  /** Number of transmissions on the current session. */
  sessionAttempts: number
}

/** Returns whether a request that changes the cluster has been sent at least once. */
export const mayHaveExecuted = ({ attempts, request }: PendingRequest): boolean =>
  attempts > 0 && request.readOnly !== true

/** Returns whether a request that changes the cluster has been sent on the current session. */
export const isChangeInFlight = ({ sentAt, request }: PendingRequest): boolean =>
  sentAt !== undefined && request.readOnly !== true

/** Conditions under which monitors drop a request without a reply. They explain a timeout. */
export interface TimeoutHints {
  /** Caps that the request requires, such as `mon r`. */
  readonly caps?: string
  /** Text of another possible cause of the timeout, such as `there is no pool 9`. */
  readonly otherwise?: string
  /** A name in the request that monitors do not recognize, and the valid names. */
  readonly unknownName?: { readonly name: string; readonly known: readonly string[] }
}

/** Reason why a request timed out. */
export type TimeoutReason =
  /** No monitor is reachable, or none accepts a session from this client. */
  | 'no-session'
  /** The session was lost after the request was sent, and no new session has been established. */
  | 'session-lost'
  /** The monitors have no quorum: too few are up or can reach each other. */
  | 'no-quorum'
  /** Small packets from a monitor arrive but large packets do not, as with an MTU mismatch. */
  | 'packets-lost'
  /** The reachable monitors belong to another cluster. */
  | 'wrong-fsid'
  /** The monitors reject the client's key. */
  | 'refused'
  /** The monitor keeps the connection alive but replies to no request. */
  | 'stalled'
  /** The command needs a manager, and no manager is active. */
  | 'no-mgr'
  /** The daemon is unreachable, rejects the client's authentication, or closes the connection. */
  | 'unreachable'
  /** The monitors do not recognize the name in the request. */
  | 'unknown-name'
  /** The client may lack the caps for the request, in which case monitors drop it without a reply. */
  | 'caps'
  /** The monitor or daemon is responsive but has not replied to this request yet. */
  | 'slow'
