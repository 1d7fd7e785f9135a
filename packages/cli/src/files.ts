import { promises as fs } from 'node:fs'
import { userInfo } from 'node:os'
import { isError } from '@cephwire/codec/internal'
import { isJson } from './argparse/flags.js'
import { FileError } from './errors.js'
import { readAll, write } from './io.js'
import { mayPrintSecret, openSecretFile } from './secret-file.js'
import { forTerminal } from './escape.js'
import type { FileHandle } from 'node:fs/promises'
import type { Flags } from './argparse/flags.js'
import type { Io } from './io.js'

/**
 * Reads a whole file, or stdin for `-`. As with `ceph`, an empty path yields no bytes.
 * @throws FileError if the file cannot be read, or the signal's reason if the read is aborted
 */
export async function readInput(path: string, io: Pick<Io, 'stdin' | 'signal'>): Promise<Uint8Array> {
  if (path === '') return new Uint8Array(0)
  try {
    return path === '-' ? await readAll(io.stdin) : await fs.readFile(path, { signal: io.signal })
  } catch (cause) {
    io.signal.throwIfAborted()
    throw new FileError(`Can't open input file ${path}: ${fileMessage(cause)}`, { cause })
  }
}

/** Reads the `-i` input file of a command. Returns undefined if the flag is absent. */
export async function inputOf({ inFile }: Flags, io: Io): Promise<Uint8Array | undefined> {
  return inFile === undefined ? undefined : readInput(inFile, io)
}

/** Destination of command output: stdout or the `-o` file. */
export interface Sink {
  /**
   * Writes the output of one command to stdout or the `-o` file. The output may be empty.
   * @param prefix name of the daemon that replied, if the command addresses several daemons. The prefix is printed only
   *   on stdout.
   */
  put(output: Uint8Array, prefix?: string): Promise<void>
  close(): Promise<void>
}

/**
 * Opens the `-o` file, or stdout. Files and pipes receive the raw bytes; output to a terminal is escaped.
 * @throws FileError if the file cannot be opened for writing
 */
export async function openSink(flags: Flags, io: Io): Promise<Sink> {
  const { outFile = '', format } = flags
  if (outFile !== '' && outFile !== '-') return fileSink(outFile, flags)
  // `ceph` prints an empty line before JSON, for old programs that skip the first line.
  const head = outFile === '' && isJson(format) ? '\n' : ''
  return {
    async put(output, prefix = '') {
      if (head !== '') await write(io.stdout, head)
      const bytes = prefix === '' ? output : trimEnd(output)
      if (bytes.length === 0) return
      const shown = io.stdout.isTTY === true ? forTerminal(io.stdout, bytes, { json: isJson(format) }) : bytes
      if (prefix === '') return write(io.stdout, shown)
      const parts = [forTerminal(io.stdout, prefix), shown, '\n']
      await write(io.stdout, Buffer.concat(parts.map(part => Buffer.from(part))))
    },
    close: () => Promise.resolve()
  }
}

/** Returns the bytes without trailing ASCII whitespace. */
function trimEnd(bytes: Uint8Array): Uint8Array {
  const last = bytes.findLastIndex(byte => byte !== 0x20 && (byte < 0x09 || byte > 0x0d))
  return bytes.subarray(0, last + 1)
}

async function fileSink(path: string, { setUser, setGroup, rest }: Flags): Promise<Sink> {
  let file: FileHandle
  try {
    const secretMode = setGroup === undefined ? 0o600 : 0o640
    file = await (mayPrintSecret(rest) ? openSecretFile(path, secretMode) : fs.open(path, 'w'))
  } catch (cause) {
    throw new FileError(`Can't open output file ${path}: ${fileMessage(cause)}`, { cause })
  }
  if (setUser !== undefined || setGroup !== undefined) await changeOwner(file, path, setUser, setGroup)
  return { put: output => file.writeFile(output), close: () => file.close() }
}

/** Returns the message of a file system error without the syscall and path that Node appends. */
export function fileMessage(error: unknown): string {
  if (!isError(error)) return String(error)
  const { message, syscall } = error as NodeJS.ErrnoException
  const end = syscall === undefined ? -1 : message.indexOf(`, ${syscall}`)
  return end < 0 ? message : message.slice(0, end)
}

/**
 * Changes the owner and group of an open file, given their local names or ids. Closes the file on failure.
 * @throws FileError
 */
export async function changeOwner(
  file: FileHandle,
  path: string,
  user: string | undefined,
  group: string | undefined
): Promise<void> {
  try {
    // There, chown() succeeds and does nothing.
    if (process.platform === 'win32') throw new FileError('--setuser and --setgroup do not work on Windows')
    const uid = user === undefined ? undefined : await parseOwner('user', user)
    const gid = group === undefined ? undefined : await parseOwner('group', group)
    const now = await file.stat()
    await file.chown(uid ?? now.uid, gid ?? now.gid)
  } catch (cause) {
    await file.close()
    if (cause instanceof FileError) throw cause
    const owner = [user, group].filter(name => name !== undefined).join(':')
    throw new FileError(`Can't change the owner of ${path} to ${owner}: ${fileMessage(cause)}`, { cause })
  }
}

/** Returns the id for a name or a number. A number needs no user database. */
const parseOwner = async (kind: 'user' | 'group', text: string): Promise<number> =>
  /^\d+$/.test(text) ? Number(text) : await idOf(kind, text)

/** Returns the user of this process, unless the system does not know its uid. */
function currentUser(): { readonly username: string; readonly uid: number } | undefined {
  try {
    return process.platform === 'win32' ? undefined : userInfo()
  } catch {
    return undefined
  }
}

/**
 * Looks up a user's uid in /etc/passwd or a group's gid in /etc/group. In both files the id is the third field.
 * @throws FileError for an unknown name
 */
export async function idOf(kind: 'user' | 'group', name: string): Promise<number> {
  // The users of macOS and of LDAP are not in the file, and Node can ask the system only for the current one.
  const user = currentUser()
  if (kind === 'user' && user?.username === name) return user.uid
  const table = kind === 'user' ? '/etc/passwd' : '/etc/group'
  const lines = (await fs.readFile(table, 'utf8')).split('\n')
  const id = lines.map(line => line.split(':')).find(fields => fields[0] === name)?.[2]
  if (id === undefined || !/^\d+$/.test(id)) throw new FileError(`There is no ${kind} ${name} in ${table}`)
  return Number(id)
}
