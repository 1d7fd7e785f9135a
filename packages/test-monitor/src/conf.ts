import { lstat, mkdir, readFile, realpath, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { TestMonitorError } from './errors.js'

/** How a client is to connect. */
export type MsMode = 'legacy' | 'crc' | 'secure'

interface ConfInit {
  readonly fsid: string
  readonly monHost: string
  readonly auth: 'cephx' | 'none'
  /** Path of the keyring for the reader of the file. */
  readonly keyring: string
  readonly msMode?: MsMode | undefined
  /** More lines for [global]. */
  readonly settings?: Readonly<Record<string, string>> | undefined
}

/** What a test monitor writes for its clients. */
export const CONF_FILES = ['ceph.conf', 'keyring'] as const
const FIRST_LINE = '# A test monitor of @cephwire/test-monitor: not a real cluster'

/** The text of a ceph.conf. */
export function formatConf({ fsid, monHost, auth, keyring, msMode, settings = {} }: ConfInit): string {
  const modes =
    msMode === undefined || msMode === 'legacy' ? {} : { ms_mon_client_mode: msMode, ms_client_mode: msMode }
  const lines = {
    fsid,
    mon_host: monHost,
    auth_cluster_required: auth,
    auth_service_required: auth,
    auth_client_required: auth,
    keyring,
    ...modes,
    ...settings
  }
  const text = Object.entries(lines).map(([name, value]) => `${name} = ${value}`)
  return [FIRST_LINE, '[global]', ...text, ''].join('\n')
}

/** Directories of real clusters. A test must not write there. */
const forbidden = ['/etc/ceph', '/var/lib/ceph']

/** @throws TestMonitorError for a directory of a real cluster, and for one with files that no test monitor has written */
export async function checkDirectory(dir: string): Promise<void> {
  const named = resolve(dir)
  const place = await realPlace(named)
  const real = [...forbidden, ...(await Promise.all(forbidden.map(realPlace)))]
  if (real.some(real => [named, place].some(path => path === real || path.startsWith(real + sep)))) {
    throw new TestMonitorError(`${place} belongs to a real cluster: give another directory`)
  }
  const [conf, keyring] = await Promise.all(CONF_FILES.map(name => textOf(join(place, name))))
  if (conf?.startsWith(FIRST_LINE) ?? keyring === undefined) return
  const file = join(place, conf === undefined ? 'keyring' : 'ceph.conf')
  throw new TestMonitorError(`${file} is not of a test monitor, and would be overwritten: give another directory`)
}

/** Without symbolic links, also if the last directories do not exist yet. */
async function realPlace(path: string): Promise<string> {
  const parent = dirname(path)
  if (parent === path) return path
  return realpath(path).catch(async () => join(await realPlace(parent), basename(path)))
}

/** Returns the content of a regular file, or undefined if the path does not exist. */
async function textOf(path: string): Promise<string | undefined> {
  try {
    if ((await lstat(path)).isFile()) return await readFile(path, 'latin1')
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw new TestMonitorError(`${path} cannot be read, and would be overwritten: give another directory`, { cause })
  }
  throw new TestMonitorError(`${path} is a link or not a regular file: remove it, or give another directory`)
}

/**
 * Writes `ceph.conf` and `keyring` into a directory, which may not exist yet. Only the owner can read the keys.
 *
 * @throws TestMonitorError as {@link checkDirectory} does
 */
export async function writeConfFiles(
  dir: string,
  files: { readonly conf: string; readonly keyring: string }
): Promise<void> {
  const place = resolve(dir)
  await checkDirectory(place)
  await mkdir(place, { recursive: true })
  // Whose the keyring is can be seen by the other file.
  await writePrivate(join(place, 'ceph.conf'), files.conf)
  await writePrivate(join(place, 'keyring'), files.keyring)
}

/** Replaces the file with a new one. Writing in place would follow links, and keep the old owner and mode. */
async function writePrivate(path: string, text: string): Promise<void> {
  await rm(path, { force: true })
  await writeFile(path, text, { flag: 'wx', mode: 0o600 })
}
