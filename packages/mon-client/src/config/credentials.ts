import { formatAuthEntity, Keyring, KeyringError, parseAuthEntity, parseKey } from '@cephwire/auth'
import { ConfigError } from '../errors.js'
import { didNotOpen, isMissing, readSmallFile } from './files.js'
import { readInlineKey } from './key-source.js'
import { refuseMisplacedKey } from './values.js'
import type { AuthEntity, CryptoKey } from '@cephwire/auth'
import type { AuthMethod, ResolvedConfig } from './resolve-config.js'

const MAX_KEYRING_BYTES = 1024 * 1024
const MAX_KEYFILE_BYTES = 64 * 1024

/** Who authenticates and how. */
export interface Credentials {
  readonly entity: AuthEntity
  /** Absent when only `none` is left. */
  readonly key: CryptoKey | undefined
  /** In order of preference; `cephx` only with a key. */
  readonly methods: readonly AuthMethod[]
  /**
   * Looks for another key when monitors refuse this one.
   *
   * @param now by the clock, in milliseconds
   * @returns whether `key` is another now
   */
  renew?(refused: CryptoKey | undefined, now: number): Promise<boolean>
}

/** Milliseconds from one reading of a key that is refused to the next (docs/limits.md). */
const REREAD_PAUSE = 1000

/**
 * A key that is read again when monitors refuse it, and not before: somebody may have changed it in the cluster and in its
 * file. What cannot be read, or is the same, changes nothing.
 */
export class RenewedCredentials implements Credentials {
  readonly #read: () => Promise<Credentials>
  #credentials: Credentials
  #reading: Promise<boolean> | undefined
  #readAt = -Infinity

  constructor(credentials: Credentials, read: () => Promise<Credentials>) {
    this.#credentials = credentials
    this.#read = read
  }

  get entity(): AuthEntity {
    return this.#credentials.entity
  }

  get key(): CryptoKey | undefined {
    return this.#credentials.key
  }

  get methods(): readonly AuthMethod[] {
    return this.#credentials.methods
  }

  /** Attempts side by side share one reading. */
  async renew(refused: CryptoKey | undefined, now: number): Promise<boolean> {
    if (this.key !== refused) return true
    if (this.#reading === undefined) {
      if (now - this.#readAt < REREAD_PAUSE) return false
      this.#readAt = now
      this.#reading = this.#reread().finally(() => (this.#reading = undefined))
    }
    return this.#reading
  }

  async #reread(): Promise<boolean> {
    let credentials: Credentials
    try {
      credentials = await this.#read()
    } catch {
      // It may be half written. What is wrong for the caller is that the key is refused.
      return false
    }
    const { key } = credentials
    if (key === undefined || this.key?.equals(key) === true) return false
    this.#credentials = credentials
    return true
  }
}

/**
 * Reads the key from where the configuration says.
 *
 * Without a key the method `none` is taken only where the configuration names it: an attempt that proves nothing is no
 * silent substitute for a keyring that was forgotten.
 *
 * @throws KeyringError naming file and line; ConfigError for a file that cannot be read
 */
export function loadCredentials(config: CredentialsConfig): Promise<Credentials> {
  return new Promise(resolve => resolve(readCredentials(config)))
}

type CredentialsConfig = Pick<ResolvedConfig, 'entity' | 'keySource' | 'authMethods' | 'sources'>

/** Like {@link loadCredentials}, on the spot. */
export function readCredentials(config: CredentialsConfig): Credentials {
  const entity = parseAuthEntity(config.entity.name)
  const noneIsWanted = config.authMethods.includes('none') && config.sources['authMethods'] !== 'default'
  if (!config.authMethods.includes('cephx')) return { entity, key: undefined, methods: ['none'] }
  try {
    return { entity, key: loadKey(config, entity), methods: noneIsWanted ? config.authMethods : ['cephx'] }
  } catch (error) {
    if (noneIsWanted && isNoKey(error)) return { entity, key: undefined, methods: ['none'] }
    throw error
  }
}

class NoKeyringError extends KeyringError {}

const isNoKey = (error: unknown): boolean => error instanceof NoKeyringError

function loadKey({ keySource }: Pick<ResolvedConfig, 'keySource'>, entity: AuthEntity): CryptoKey {
  switch (keySource.kind) {
    case 'key':
      return parseKey(readInlineKey(keySource))
    case 'keyfile': {
      refuseMisplacedKey('keyfile', keySource.path, 'keySource')
      const bytes = readSmallFile(keySource.path, { what: 'keyfile', maxBytes: MAX_KEYFILE_BYTES })
      return erasing(bytes, bytes => parseKey(bytes, { file: keySource.path }))
    }
    case 'keyring':
      return keyOfKeyrings(keySource.paths, entity)
  }
}

/** As Ceph does, the first file that opens is the keyring, whatever it holds: ceph_resolve_file_search() */
function keyOfKeyrings(paths: readonly string[], entity: AuthEntity): CryptoKey {
  let refused: ConfigError | undefined
  for (const file of paths) {
    refuseMisplacedKey('keyring', file, 'keySource')
    try {
      const bytes = readSmallFile(file, { what: 'keyring', maxBytes: MAX_KEYRING_BYTES })
      return erasing(bytes, bytes => Keyring.parse(bytes, { file }).require(entity))
    } catch (error) {
      if (!(error instanceof ConfigError && didNotOpen(error))) throw error
      if (!isMissing(error)) refused ??= error
    }
  }
  if (refused !== undefined) throw refused
  throw new NoKeyringError(
    `No keyring for ${formatAuthEntity(entity)}, looked for ${paths.join(', ')}: give its path, or the key`
  )
}

function erasing<T>(bytes: Uint8Array, use: (bytes: Uint8Array) => T): T {
  try {
    return use(bytes)
  } finally {
    bytes.fill(0)
  }
}
