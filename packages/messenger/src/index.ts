/// <reference types="node" preserve="true" />
export { connect } from './connect.js'
export type { ConnectInit, Self, SessionInit } from './handshake/init.js'
export type { Connection, ConnectionState } from './connection.js'
export { openLosslessSession } from './lossless/session.js'
export type { LosslessSession, LosslessSessionInit, LosslessSessionState, SessionAttempt } from './lossless/session.js'
export type { SessionState } from './session-state.js'
export type { Peer } from './wire.js'
export type { Message, OutgoingMessage } from './frames/message.js'
export { socketTransport } from './dial/duplex.js'
export { createTcpDial, dialTcp } from './dial/tcp.js'
export type { TcpDialOptions } from './dial/tcp.js'
export type { Dial, DialOptions, DialResult, Transport, TransportDial, WebStreamPair } from './transport.js'
export { ConMode, MessagePriority, Tag, conModeName, tagName } from './constants.js'
export type { Protocol } from './constants.js'
export type { AuthConnection, AuthDoneResult, AuthSecrets, ClientAuthenticator } from './authenticator.js'
export { systemClock } from './clock.js'
export type { Clock } from './clock.js'
export type { Keepalive2Options, Keepalive2Timing } from './keepalive.js'
export { defaultMessengerLimits } from './limits.js'
export type { MessengerLimits } from './limits.js'
export type {
  CloseDiagnostics,
  ConnectDiagnostics,
  DialDiagnostics,
  DialErrorDiagnostics,
  FrameDiagnostics
} from './diagnostics.js'
export {
  AuthRefusedError,
  BannerError,
  ConModeError,
  ConnectionClosedError,
  ConnectionFaultError,
  FrameIntegrityError,
  FrameTooLargeError,
  MessengerError,
  PeerMismatchError,
  SessionFullError,
  SessionResetError,
  formatFrameRecord
} from './errors.js'
export type {
  AuthBadMethod,
  ErrorContext,
  FormatFrameOptions,
  FrameDirection,
  FrameRecord,
  MessengerErrorOptions
} from './errors.js'
