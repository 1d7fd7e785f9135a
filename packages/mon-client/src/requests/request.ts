import type { Message, OutgoingMessage } from '@cephwire/messenger'

/** How one request is to be treated. */
export interface RequestOptions {
  /** Gives up: rejects with its reason. The session is not touched. */
  readonly signal?: AbortSignal | undefined
  /** Milliseconds; 0 for no limit. Default: the client's. */
  readonly timeout?: number | undefined
  /**
   * Whether to send it again when its session is lost before the answer. Default true: then it is executed at least
   * once, maybe twice. False: at most once, and MonOutcomeUnknownError when nobody knows.
   */
  readonly resend?: boolean | undefined
}

/** How long to wait. */
export type WaitOptions = Pick<RequestOptions, 'signal' | 'timeout'>

/** A request before it has a tid. */
export interface Request<T> extends RequestOptions {
  /** For messages: `command osd pool create`. */
  readonly what: string
  /** Makes the message for a tid, each time that it is sent. */
  readonly encode: (tid: bigint) => OutgoingMessage
  /** Called each time that a session has taken the message. `encode` is also called while there is no session. */
  readonly onSent?: () => void
  /** By the clock: when its caller has begun to wait, if that was earlier. Its timeout counts from there. */
  readonly since?: number
  /** Bytes of the caller that it keeps until it is answered. Default: 0. */
  readonly inputBytes?: number
  /** Type of the answer. */
  readonly replyType: number
  /** It only asks: nothing is executed, however often it is sent. */
  readonly readOnly?: boolean
  /** Whether a read-only request is repeated at a constant interval. Default: the interval doubles each time. */
  readonly skipsBackoff?: boolean
  /** Hints for the explanation of a missing answer, maybe none. Undefined: nobody is asked for the reason before the deadline. */
  readonly silence?: SilenceHints | undefined
  /** Whether a message of `replyType` is the answer, where those have no tid. */
  readonly isAnswer?: (message: Message) => boolean
  /** Shared request that this one depends on. A dependent is never sent: `Requests.release()` settles it through `decode`. */
  readonly waitsFor?: Request<unknown>
  /** The client itself asks, not a caller: the request does not keep the process alive. */
  readonly background?: boolean
  /** Reads the answer. Its errors reject the request. */
  readonly decode: (reply: Message) => T
}

/** A request without the caller's options: what is sent, and what the answer means. */
export type BareRequest<T> = Omit<Request<T>, keyof RequestOptions>

/** What makes monitors say nothing at all to a request. */
export interface SilenceHints {
  /** Caps without which it is not answered: `mon r`. */
  readonly caps?: string
  /** What else may be wrong, where monitors are silent in the same way: `there is no pool 9`. */
  readonly otherwise?: string
  /** A name that it carries and monitors do not know, with those that they do know. */
  readonly unknownName?: { readonly name: string; readonly known: readonly string[] }
}

/** Reason why a request timed out. */
export type TimeoutReason =
  /** No monitor can be reached, or none lets this client in. */
  | 'no-session'
  /** It was sent, then its session was lost, and there has been no other. */
  | 'session-lost'
  /** Too few monitors are up or see each other. */
  | 'no-quorum'
  /** Small packets of a monitor arrive, and large ones do not. */
  | 'packets-lost'
  /** The monitors that answer belong to another cluster. */
  | 'wrong-fsid'
  /** Monitors refuse the key. */
  | 'refused'
  /** The monitor keeps the connection alive and answers nothing. */
  | 'stalled'
  /** It is a command of the manager, and there is no manager. */
  | 'no-mgr'
  /** The daemon cannot be reached, does not let this client in, or ends its connection. */
  | 'unreachable'
  /** Monitors do not know the name that was asked for. */
  | 'unknown-name'
  /** Monitors do not answer this request to a client without the caps for it. */
  | 'caps'
  /** The monitor or daemon is there and has not answered yet. */
  | 'slow'
