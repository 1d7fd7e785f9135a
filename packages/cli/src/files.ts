import { promises as fs } from 'node:fs'
import { isError } from '@cephwire/codec'
import { isJson } from './argparse/flags.js'
import { FileError } from './errors.js'
import { readAll, write } from './io.js'
import { mayPrintSecret, openSecretFile } from './secret-file.js'
import { forTerminal } from './terminal/escape.js'
import type { FileHandle } from 'node:fs/promises'
import type { Flags } from './argparse/flags.js'
import type { Io } from './io.js'

/**
 * The bytes of a file, or of stdin for `-`. As for `ceph`, an empty name means no input.
 *
 * @throws FileError when it cannot be read; the signal's reason when that stopped it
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

/** The input for a command: the file of -i, if there is one. */
export async function inputOf({ inFile }: Flags, io: Io): Promise<Uint8Array | undefined> {
  return inFile === undefined ? undefined : readInput(inFile, io)
}

/** Where the output of a command goes. */
export interface Sink {
  /**
   * Takes the output of one command, which may be empty.
   *
   * @param named the daemon's name, when several are asked. It goes in front of the output, on stdout only.
   */
  put(output: Uint8Array, named?: string): Promise<void>
  close(): Promise<void>
}

/**
 * Opens the file of -o, or stdout. Files and pipes get the bytes that the cluster sent, terminals get them escaped.
 *
 * @throws FileError when the file cannot be written
 */
export async function openSink(flags: Flags, io: Io): Promise<Sink> {
  const { outFile = '', format } = flags
  if (outFile !== '' && outFile !== '-') return fileSink(outFile, flags)
  // `ceph` does this for old programs that skip the first line.
  const head = outFile === '' && isJson(format) ? '\n' : ''
  return {
    async put(output, named = '') {
      if (head !== '') await write(io.stdout, head)
      const bytes = named === '' ? output : withoutEnd(output)
      if (bytes.length === 0) return
      const shown = io.stdout.isTTY === true ? forTerminal(io.stdout, bytes, isJson(format)) : bytes
      if (named === '') return write(io.stdout, shown)
      const parts = [forTerminal(io.stdout, named), shown, '\n']
      await write(io.stdout, Buffer.concat(parts.map(part => Buffer.from(part))))
    },
    close: () => Promise.resolve()
  }
}

/** Without white space at the end. */
function withoutEnd(bytes: Uint8Array): Uint8Array {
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
  if (setUser !== undefined || setGroup !== undefined) await giveTo(file, path, setUser, setGroup)
  return { put: output => file.writeFile(output), close: () => file.close() }
}

/** The message of an error about a file, without the system call and path that Node adds. */
export function fileMessage(error: unknown): string {
  if (!isError(error)) return String(error)
  const { message, syscall } = error as NodeJS.ErrnoException
  const end = syscall === undefined ? -1 : message.indexOf(`, ${syscall}`)
  return end < 0 ? message : message.slice(0, end)
}

/**
 * Changes the owner of a file to a user and a group of this host. Closes the file when that fails.
 *
 * @throws FileError
 */
export async function giveTo(
  file: FileHandle,
  path: string,
  user: string | undefined,
  group: string | undefined
): Promise<void> {
  try {
    const uid = user === undefined ? undefined : await idOf('user', '/etc/passwd', user)
    const gid = group === undefined ? undefined : await idOf('group', '/etc/group', group)
    const now = await file.stat()
    await file.chown(uid ?? now.uid, gid ?? now.gid)
  } catch (cause) {
    await file.close()
    if (cause instanceof FileError) throw cause
    const whom = [user, group].filter(name => name !== undefined).join(':')
    throw new FileError(`Can't give ${path} to ${whom}: ${fileMessage(cause)}`, { cause })
  }
}

/** The number of a user or group: the third field of its line. */
async function idOf(kind: string, table: string, name: string): Promise<number> {
  const lines = (await fs.readFile(table, 'utf8')).split('\n')
  const id = lines.map(line => line.split(':')).find(fields => fields[0] === name)?.[2]
  if (id === undefined || !/^\d+$/.test(id)) throw new FileError(`There is no ${kind} ${name} in ${table}`)
  return Number(id)
}
