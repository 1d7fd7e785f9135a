import { access, constants, stat } from 'node:fs/promises'
import { KeyringError } from '@cephwire/auth'
import { ConfigError, loadCredentials } from '@cephwire/mon-client'
import { messageOf } from '../errors.js'
import { failed, ok, skipped, warning, cipherName, source } from './check.js'
import type { Credentials, KeySource, ResolvedConfig } from '@cephwire/mon-client'
import type { Check, Trouble } from './check.js'

/**
 * Reads the key. The report shows only its type.
 *
 * @returns credentials that are undefined if a key is needed and missing
 */
export async function examineKeyring(
  config: ResolvedConfig
): Promise<{ readonly checks: readonly Check[]; readonly credentials: Credentials | undefined }> {
  const { keySource, entity } = config
  const file = await fileOf(keySource)
  try {
    const credentials = await loadCredentials(config)
    if (credentials.key === undefined) {
      return { checks: [skipped('keyring', 'Authentication is none: no key is needed')], credentials }
    }
    const where = file ?? source(config.sources['key'])
    const found = ok('keyring', `A key of type ${cipherName(credentials.key.type)} for ${entity.name}, from ${where}`)
    return { checks: [found, ...(await openToAll(file))], credentials }
  } catch (error) {
    if (!(error instanceof KeyringError || error instanceof ConfigError)) throw error
    return { checks: [failed('keyring', trouble(error, config, file))], credentials: undefined }
  }
}

/** The file that the key is read from: the first that can be read, or else the first that this user may not read. */
async function fileOf(key: KeySource): Promise<string | undefined> {
  const paths = key.kind === 'key' ? [] : key.kind === 'keyfile' ? [key.path] : key.paths
  let refused: string | undefined
  for (const path of paths) {
    try {
      await access(path, constants.R_OK)
      return path
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EACCES') refused ??= path
    }
  }
  return refused
}

const OTHERS_READ = 0o004

async function openToAll(file: string | undefined): Promise<readonly Check[]> {
  if (file === undefined || process.platform === 'win32') return []
  const { mode } = await stat(file)
  if ((mode & OTHERS_READ) === 0) return []
  return [
    warning('keyring', {
      problem: 'keyring-open',
      seen: `${file} has mode ${(mode & 0o777).toString(8).padStart(4, '0')}`,
      meaning: 'Every user of this host can read the key and use it.',
      advice: ['Make it private:', `  chmod o= ${file}`]
    })
  ]
}

function trouble(error: KeyringError | ConfigError, { entity, sources }: ResolvedConfig, file?: string): Trouble {
  const { name } = entity
  const seen = messageOf(error)
  const fetch = [
    'Fetch it on a host where you are client.admin:',
    `  ceph auth get ${name} -o ceph.${name}.keyring`,
    'and name the file, or copy it to /etc/ceph:',
    `  cephwire -n ${name} -k ceph.${name}.keyring …`
  ]
  if (error instanceof KeyringError && error.missingEntity !== undefined) {
    return {
      problem: 'key-missing',
      seen,
      meaning: `The keyring has no key for ${name}.`,
      advice: ['If you have the key of another entity there, name that entity with -n.', ...fetch]
    }
  }
  if (file === undefined && sources['key'] !== undefined && /^No keyring|does not exist/.test(seen)) {
    return { problem: 'keyring-missing', seen, meaning: `${name} cannot log in without a key.`, advice: fetch }
  }
  if (error instanceof ConfigError) {
    return {
      problem: 'keyring-unreadable',
      seen,
      meaning: 'The file with the key cannot be read.',
      advice: [
        'Run this as a user who may read it, or name another file with -k:',
        ...(file === undefined ? [] : [`  ls -l ${file}`])
      ]
    }
  }
  if (/This is a key/.test(seen)) {
    return {
      problem: 'key-misplaced',
      seen,
      meaning: 'A keyring has entities with their keys. A keyfile has one key and nothing else.',
      advice: ['Name the file with the other flag: -k for a keyring, --keyfile for a key alone.']
    }
  }
  const ofKey = /^([^ ]+: )?(The key|A key|Unknown key)/.test(seen)
  return {
    problem: ofKey ? 'key-malformed' : 'keyring-malformed',
    seen,
    meaning: ofKey
      ? 'A key is 28 or 44 bytes in base64. Perhaps a part of this one is missing.'
      : 'The file is not a keyring.',
    advice: fetch
  }
}
