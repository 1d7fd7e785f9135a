import { inspect } from 'node:util'
import { LimitError, ownBytes } from '@cephwire/codec'
import { AuthError } from './errors.js'
import type { AuthSecrets, ConMode } from '@cephwire/messenger'
import type { CryptoKey } from './crypto-key.js'

/** src/include/msgr.h, CEPH_CON_MODE_*. Only types may be imported from the messenger, so its table is not used. */
export const CRC = 1 satisfies ConMode
export const SECURE = 2 satisfies ConMode

/** Bytes of the secret that a server makes for secure mode: AuthConnectionMeta::get_connection_secret_length */
export const CONNECTION_SECRET_BYTES = 64

/** Bytes that a client takes. The keys and nonces of secure mode are the first 40. */
const ACCEPTED_SECRET_BYTES = { min: 40, max: 256 } as const

/** @throws AuthError when the peer chose a mode that does not exist or that the method does not have */
export function checkConMode(conMode: number, canSecure = true): void {
  if (conMode === CRC || (conMode === SECURE && canSecure)) return
  throw new AuthError(`The peer chose connection mode ${conMode}, which this method does not have`)
}

/** @throws AuthError when secure mode has no secret or one that is too short; LimitError when it is too long */
export function checkConnectionSecret(secret: Uint8Array | undefined): Uint8Array {
  const { min, max } = ACCEPTED_SECRET_BYTES
  if (secret === undefined) throw new AuthError('Secure mode without a connection secret')
  if (secret.length < min) {
    throw new AuthError(`A connection secret of ${secret.length} bytes is too short: need ${min}`)
  }
  if (secret.length > max) {
    throw new LimitError(`A connection secret of ${secret.length} bytes is over the limit of ${max}`)
  }
  return ownBytes(secret)
}

/** The secrets of a connection. They can be read, but do not show when the object is printed. */
export function hiddenSecrets(
  sessionKey: CryptoKey | undefined,
  connectionSecret: Uint8Array | undefined,
  more: Pick<AuthSecrets, 'signMessage' | 'globalId'> = {}
): AuthSecrets {
  return new HiddenSecrets({ sessionKey: sessionKey?.exportSecret(), connectionSecret, ...more }) as AuthSecrets
}

/** Keeps the secrets in a private field: `%o` prints non-enumerable properties, too. */
class HiddenSecrets {
  readonly #secrets: { readonly [Name in keyof AuthSecrets]?: AuthSecrets[Name] | undefined }

  constructor(secrets: { readonly [Name in keyof AuthSecrets]?: AuthSecrets[Name] | undefined }) {
    this.#secrets = secrets
  }

  get sessionKey(): AuthSecrets['sessionKey'] {
    return this.#secrets.sessionKey
  }

  get connectionSecret(): AuthSecrets['connectionSecret'] {
    return this.#secrets.connectionSecret
  }

  get signMessage(): AuthSecrets['signMessage'] {
    return this.#secrets.signMessage
  }

  get globalId(): AuthSecrets['globalId'] {
    return this.#secrets.globalId
  }

  [inspect.custom](): string {
    return 'AuthSecrets'
  }
}
