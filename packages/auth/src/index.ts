/// <reference types="node" preserve="true" />
export { cephx } from './cephx/client.js'
export type { CephxAuthenticator, CephxInit } from './cephx/client.js'
export { cephxService } from './cephx/service-auth.js'
export type { CephxServiceInit } from './cephx/service-auth.js'
export { authNone, authNoneService } from './none.js'
export type { AuthNoneInit, AuthNoneServiceInit } from './none.js'
export { parseAuthEntity } from './auth-request.js'
export type { MonAuthenticator } from './auth-request.js'
export { authEntityCodec, formatAuthEntity } from '@cephwire/codec'
export type { AuthEntity } from '@cephwire/codec'

export { Keyring } from './keyring.js'
export type { KeyringOptions } from './keyring.js'
export { parseKey } from './parse-key.js'
export { CryptoKey, cryptoKeyCodec } from './crypto-key.js'
export type { RandomBytes } from './crypto.js'
export { Ticket, TicketStore } from './cephx/ticket.js'
export type { Reclaim, TicketInit } from './cephx/ticket.js'

export { AuthMethod, CryptoKeyType, ServiceId } from './constants.js'
export { AuthError, AuthMethodRejectedError, KeyringError, TicketExpiredError } from './errors.js'
export type { AuthRefusal, KeyringErrorOptions } from './errors.js'

export {
  authCapsInfoCodec,
  authTicketCodec,
  cephXAuthenticateCodec,
  cephXAuthorizeChallengeCodec,
  cephXAuthorizeCodec,
  cephXAuthorizeReplyCodec,
  cephXChallengeBlobCodec,
  cephXRequestHeaderCodec,
  cephXResponseHeaderCodec,
  cephXServerChallengeCodec,
  cephXServiceTicketCodec,
  cephXServiceTicketInfoCodec,
  cephXServiceTicketRequestCodec,
  cephXTicketBlobCodec,
  entityAuthCodec
} from './cephx/structs.js'
export type { CephXAuthorize, CephXTicketBlob } from './cephx/structs.js'
