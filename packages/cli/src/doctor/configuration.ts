import { readFile } from 'node:fs/promises'
import { ConfigError, parseCephConf, resolveConfig } from '@cephwire/mon-client'
import { configMessage, isInvalidOption } from '../errors.js'
import { failed, ok, warning, joined, source } from './check.js'
import type { Environment, MonClientOptions, ResolvedConfig } from '@cephwire/mon-client'
import type { ConfigMistake } from '../errors.js'
import type { Check, Trouble } from './check.js'

/**
 * Reads the configuration like every other command, and reports where its values come from.
 *
 * @returns a config that is undefined if there is a mistake in it
 */
export async function examineConfiguration(
  options: MonClientOptions,
  env: Environment
): Promise<{ readonly checks: readonly Check[]; readonly config: ResolvedConfig | undefined }> {
  let config: ResolvedConfig
  try {
    config = await resolveConfig(options, env)
  } catch (error) {
    if (!(error instanceof ConfigError || isInvalidOption(error))) throw error
    return { checks: [failed('configuration', trouble(error))], config: undefined }
  }
  const file = config.confFile ?? 'no configuration file'
  const checks = [ok('configuration', `${file}, as ${config.entity.name}`, { evidence: evidence(config) })]
  return { checks: [...checks, ...(await oddSections(config.confFile)), ...exposedKey(options, config)], config }
}

function evidence({ sources, msMode, fsid, authMethods }: ResolvedConfig): readonly string[] {
  return [
    `monitors: ${source(sources['monitors'])}`,
    `key: ${source(sources['key'])}`,
    `authentication ${authMethods.join(', ')}: ${source(sources['authMethods'])}`,
    `mode ${msMode}: ${source(sources['msMode'])}`,
    ...(fsid === undefined ? [] : [`fsid: ${source(sources['fsid'])}`])
  ]
}

function trouble(error: ConfigMistake & { readonly line?: number | undefined }): Trouble {
  const { file, line, option } = error
  const seen = configMessage(error)
  if (seen.startsWith('No such configuration file')) {
    return {
      problem: 'conf-missing',
      seen,
      meaning: 'The file that you named does not exist, and no other is read in its place.',
      advice: [
        'Correct the path after -c or in CEPH_CONF, or copy the file from a host of the cluster:',
        '  scp HOST:/etc/ceph/ceph.conf .',
        'or use none:',
        '  cephwire --no-config-file -m ADDRESS -k KEYRING status'
      ]
    }
  }
  if (file === undefined) {
    return {
      problem: 'option-invalid',
      seen,
      meaning: 'An option has an invalid value.',
      advice: [`Correct ${option === undefined ? 'it' : option} at the place above.`]
    }
  }
  if (line === undefined) {
    return {
      problem: 'conf-unreadable',
      seen,
      meaning: 'The file exists but cannot be read.',
      advice: ['Check its type and permissions:', `  ls -l ${file}`]
    }
  }
  return {
    problem: 'conf-malformed',
    seen,
    meaning: 'Ceph refuses the whole file because of this line.',
    advice: [`Correct line ${line} of ${file}:`, `  sed -n ${line}p ${file}`]
  }
}

const SECTION = /^(global|(mon|mgr|osd|mds|client|auth)(\..+)?)$/

/** Ceph ignores sections with unknown names. If a name is misspelt, the options in the section have no effect. */
async function oddSections(file: string | undefined): Promise<readonly Check[]> {
  if (file === undefined) return []
  const odd = parseCephConf(await readFile(file, 'utf8'), file).sections.filter(name => !SECTION.test(name))
  if (odd.length === 0) return []
  return [
    warning('configuration', {
      problem: 'unknown-section',
      seen: `${file} has ${joined(odd.map(name => `[${name}]`))}`,
      meaning: 'Ceph ignores sections with this name, and the options in them.',
      advice: ['Name it [global], [client], [mon] …, or after one entity: [client.admin].']
    })
  ]
}

function exposedKey({ config: given = {} }: MonClientOptions, { keySource, sources }: ResolvedConfig): Check[] {
  if (keySource.kind !== 'key' || (given['key'] === undefined && sources['key'] !== 'CEPH_ARGS')) return []
  return [
    warning('configuration', {
      problem: 'key-exposed',
      seen: 'The key is on the command line or in CEPH_ARGS',
      meaning: 'Other users of this host can see it.',
      advice: ['Save it in a file that only you can read, and name that file:', '  cephwire --keyfile FILE …']
    })
  ]
}

/** The oldest version in package.json. */
const OLDEST = [20, 19] as const

/** @param version such as `20.19.0` */
export function examineNode(version: string): Check {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major > OLDEST[0] || (major === OLDEST[0] && minor >= OLDEST[1])) return ok('node', `Node ${version}`)
  return failed('node', {
    problem: 'old-node',
    seen: `Node ${version}`,
    meaning: `This program is made for Node ${OLDEST.join('.')} or newer.`,
    advice: ['Install a newer Node: https://nodejs.org/en/download']
  })
}
