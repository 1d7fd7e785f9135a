import { createConnection } from 'node:net'
import { readFile, stat } from 'node:fs/promises'
import { hostname, homedir } from 'node:os'
import { findCommand } from '@cephwire/commands/words'
import { parseCephArgs, errnoText, parseCephConf, resolveConfig } from '@cephwire/mon-client'
import { CephError, isError } from '@cephwire/codec'
import { connectionOptions } from '../client.js'
import { ExitCode, messageOf } from '../errors.js'
import { write, tell } from '../io.js'
import { escapeLine, forTerminal } from '../terminal/escape.js'
import { whileWaiting } from '../terminal/progress.js'
import type { CephConf, Environment, MonClientOptions } from '@cephwire/mon-client'
import type { Flags } from '../argparse/flags.js'
import type { Io } from '../io.js'

/** `daemon PATH|TYPE.ID words…` and `--admin-daemon PATH words…`: sends a command to the admin socket of a daemon. */
export async function daemonCommand(flags: Flags, io: Io): Promise<number> {
  const { adminSocket, rest } = flags
  if (adminSocket !== undefined) return runOnSocket(adminSocket, rest, flags, io)
  if (rest.length < 3) {
    await tell(io, 'daemon requires at least 3 arguments')
    return ExitCode.InvalidCommand
  }
  const path = await socketOf(rest[1]!, flags, io)
  return path === undefined ? ExitCode.InvalidCommand : runOnSocket(path, rest.slice(2), flags, io)
}

/** Finds the socket of a daemon by its path or name. Returns undefined when that fails, and reports it on stderr. */
export async function socketOf(daemon: string, flags: Flags, io: Io): Promise<string | undefined> {
  if (daemon.includes('/')) return daemon
  try {
    const options = connectionOptions({ flags, overrides: (await parseCephArgs(flags.connection)).overrides }, io.env)
    return await adminSocketPath(daemon, options, options.env!)
  } catch (error) {
    await tell(io, escapeLine(`Can't get admin socket path: ${messageOf(error)}`))
    return undefined
  }
}

/** Sends one command, and shows on a terminal that the answer is still awaited. */
export async function askDaemon(path: string, command: string, io: Io): Promise<Uint8Array> {
  return whileWaiting('waiting for the daemon', io, askAdminSocket(path, command, { signal: io.signal }))
}

async function runOnSocket(path: string, words: readonly string[], flags: Flags, io: Io): Promise<number> {
  try {
    const command = await commandFor(path, words, flags, io)
    if (command === undefined) throw new Error('invalid command')
    const output = await askDaemon(path, command, io)
    await write(io.stdout, io.stdout.isTTY === true ? forTerminal(io.stdout, output, true) : output)
    return ExitCode.Ok
  } catch (error) {
    io.signal.throwIfAborted()
    await tell(io, escapeLine(`admin_socket: ${messageOf(error)}`))
    return ExitCode.InvalidCommand
  }
}

/** The command that the words stand for. Returns undefined when there is none, and prints advice. */
async function commandFor(
  path: string,
  words: readonly string[],
  { format }: Flags,
  io: Io
): Promise<string | undefined> {
  const described = await askDaemon(path, '{"prefix": "get_command_descriptions"}', io).catch((error: unknown) => {
    if (io.signal.aborted || !isError(error)) throw error
    throw new Error(`exception getting command descriptions: ${error.message}`, { cause: error })
  })
  const found = findCommand(described, words, format === undefined ? [] : [['format', format]])
  if (found.json === undefined) await tell(io, found.advice.join('\n'))
  return found.json
}

/*
  The admin socket of a daemon               src/common/admin_socket.cc
    request    JSON, then a byte 0
    reply      u32 length, big-endian; then as many bytes
*/

/** `ERR_CEPH_ADMIN_SOCKET`: no daemon answers at this socket. */
class AdminSocketError extends CephError {
  override readonly code = 'ERR_CEPH_ADMIN_SOCKET'
}

interface AskOptions {
  readonly signal?: AbortSignal
  /** Milliseconds of silence. Default: 5 minutes; some commands take long. */
  readonly timeout?: number
  /** Bytes of the answer. Default: 256 MiB. */
  readonly maxLength?: number
}

/** Longest command, in characters. */
const MAX_REQUEST = 1024 * 1024

/**
 * Sends a command to the admin socket of a daemon.
 *
 * @param command JSON
 * @throws AdminSocketError; the signal's reason
 */
export async function askAdminSocket(path: string, command: string, options: AskOptions = {}): Promise<Uint8Array> {
  const { signal, timeout = 300_000, maxLength = 256 * 1024 * 1024 } = options
  if (command.length > MAX_REQUEST) throw new AdminSocketError(`The command is longer than ${MAX_REQUEST} characters`)
  signal?.throwIfAborted()
  const socket = createConnection({ path })
  const abort = (): void => void socket.destroy(signal!.reason as Error)
  signal?.addEventListener('abort', abort, { once: true })
  socket.setTimeout(timeout, () => socket.destroy(new AdminSocketError(`No answer within ${timeout} ms`)))
  socket.write(`${command}\0`)
  try {
    return await readAnswer(socket, maxLength)
  } catch (error) {
    if (signal?.aborted === true || error instanceof AdminSocketError) throw error
    throw new AdminSocketError(systemMessage(error), { cause: error })
  } finally {
    signal?.removeEventListener('abort', abort)
    socket.destroy()
  }
}

async function readAnswer(socket: AsyncIterable<Buffer>, maxLength: number): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let received = 0
  let length: number | undefined
  for await (const chunk of socket) {
    chunks.push(chunk)
    received += chunk.length
    if (length === undefined && received >= 4) {
      length = Buffer.concat(chunks).readUInt32BE()
      if (length > maxLength) throw new AdminSocketError(`An answer of ${length} bytes, at most ${maxLength} are read`)
    }
    if (length !== undefined && received >= 4 + length) break
  }
  if (length === undefined) throw new AdminSocketError('no data returned from admin socket')
  const whole = Buffer.concat(chunks)
  if (whole.length < 4 + length) {
    throw new AdminSocketError(`The answer ends after ${whole.length - 4} of ${length} bytes`)
  }
  return whole.subarray(4, 4 + length)
}

/** In the words of Python: `[Errno 2] No such file or directory`. */
function systemMessage(error: unknown): string {
  const { errno, message } = error as NodeJS.ErrnoException
  return errno === undefined ? message : `[Errno ${Math.abs(errno)}] ${errnoText(Math.abs(errno))}`
}

/** Defaults of the options that the path refers to. */
const defaults: Readonly<Record<string, string>> = {
  admin_socket: '$run_dir/$cluster-$name.asok',
  run_dir: '/var/run/ceph'
}
/** How deep options can refer to each other. */
const MAX_DEPTH = 8

/**
 * The path of a daemon's admin socket: its option `admin_socket`, as `ceph-conf` prints it.
 *
 * @param daemon `osd.0`, or `osd.0.PID` for a path with `$pid`
 * @throws ConfigError
 */
export async function adminSocketPath(daemon: string, options: MonClientOptions, env: Environment): Promise<string> {
  const path = await pathOf(daemon, String(process.pid), options, env)
  const [, name, pid] = /^([a-z]+\..+)\.(\d+)$/.exec(daemon) ?? []
  // The names of daemons may end in a number, too: `mon.10.0.0.1`.
  return name === undefined || (await isSocket(path)) ? path : pathOf(name, pid!, options, env)
}

const isSocket = (path: string): Promise<boolean> =>
  stat(path).then(
    stats => stats.isSocket(),
    () => false
  )

async function pathOf(name: string, pid: string, options: MonClientOptions, env: Environment): Promise<string> {
  const { entity, cluster, confFile } = await resolveConfig({ ...options, name }, env)
  const conf = confFile === undefined ? undefined : parseCephConf(await readFile(confFile, 'utf8'), confFile)
  const variables: Readonly<Record<string, string>> = {
    cluster,
    type: entity.type,
    id: entity.id,
    num: entity.id,
    name: entity.name,
    host: hostname().split('.', 1)[0]!,
    pid,
    home: env['HOME'] ?? homedir()
  }
  return expand('$admin_socket', [entity.name, entity.type, 'global'], conf, variables)
}

function expand(
  text: string,
  sections: readonly string[],
  conf: CephConf | undefined,
  variables: Readonly<Record<string, string>>,
  depth = 0
): string {
  return text.replace(
    /\$(?:\{([a-z_]+)\}|([a-z_]+))/g,
    (whole, braced: string | undefined, bare: string | undefined) => {
      const name = braced ?? bare!
      if (Object.hasOwn(variables, name)) return variables[name]!
      const value = conf?.lookup(sections, name)?.value ?? (Object.hasOwn(defaults, name) ? defaults[name] : undefined)
      return value === undefined || depth >= MAX_DEPTH ? whole : expand(value, sections, conf, variables, depth + 1)
    }
  )
}
