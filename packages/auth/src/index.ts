/// <reference types="node" preserve="true" />
export { cephx } from './cephx/client.js'
export type { CephxAuthenticator, CephxInit } from './cephx/client.js'
export { cephxService } from './cephx/service-auth.js'
export type { CephxServiceInit } from './cephx/service-auth.js'
export { authNone, authNoneService } from './none.js'
export type { AuthNoneInit, AuthNoneServiceInit } from './none.js'
export { encodeAuthHello, parseAuthEntity } from './auth-request.js'
export type { AuthHello, MonAuthenticator } from './auth-request.js'
export { authEntityCodec, formatAuthEntity } from '@cephwire/codec'
export type { AuthEntity } from '@cephwire/codec'

export { Keyring } from './keyring.js'
export type { KeyringOptions } from './keyring.js'
export { parseKey } from './parse-key.js'
export { CryptoKey, cryptoKeyCodec } from './crypto-key.js'
export type { RandomBytes } from './crypto.js'
export { Ticket, TicketStore } from './cephx/ticket.js'
export type { Reclaim, TicketInit } from './cephx/ticket.js'
export { Authorizer, buildAuthorizer } from './cephx/authorizer.js'
export type { AuthorizerOptions } from './cephx/authorizer.js'

export { AuthMethod, AuthMode, CephxKeyUsage, CephxRequestType, CryptoKeyType, ServiceId } from './constants.js'
export { AuthError, AuthMethodRejectedError, KeyringError, ServerProofError, TicketExpiredError } from './errors.js'
export type { AuthRefusal, KeyringErrorOptions } from './errors.js'

export {
  calcClientServerChallenge,
  decodeDecrypt,
  decodeDecryptEncBl,
  encodeEncrypt,
  encodeEncryptEncBl
} from './cephx/encryption.js'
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
export type {
  AuthCapsInfo,
  AuthTicket,
  CephXAuthenticate,
  CephXAuthorize,
  CephXAuthorizeChallenge,
  CephXAuthorizeReply,
  CephXChallengeBlob,
  CephXRequestHeader,
  CephXResponseHeader,
  CephXServerChallenge,
  CephXServiceTicket,
  CephXServiceTicketInfo,
  CephXServiceTicketRequest,
  CephXTicketBlob,
  EntityAuth
} from './cephx/structs.js'
