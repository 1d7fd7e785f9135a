import { redactKeys, toBytes } from '@cephwire/codec'
import { CephFloat, isReadOnly } from '@cephwire/commands'
import { toBuffer } from '@cephwire/internal'
import { decodeFront, encodeMessage, monCommand, monCommandAck } from '@cephwire/messages'
import { CommandOutputError, invalidArgument, MonCommandError, outOfRange } from '../errors.js'
import type { BytesLike } from '@cephwire/codec'
import type { Message, OutgoingMessage } from '@cephwire/messenger'
import type { Request, RequestOptions } from './request.js'

/** How to treat a command. */
export interface CommandOptions extends RequestOptions {
  /** Input of the command, as with `ceph -i`: a string (sent as UTF-8), an ArrayBufferView or an ArrayBuffer. At most 64 MiB. */
  readonly input?: BytesLike | undefined
}

/** A command for a daemon: its prefix and arguments, or text: JSON as it is, anything else a prefix without arguments. */
export type MonCommand = string | { readonly prefix: string; readonly [argument: string]: unknown }

/** What a monitor answers. */
export interface CommandReply<Result = unknown> {
  /** 0, or positive: some commands count. A negative code throws MonCommandError. */
  readonly code: number
  /** Text for people, as `ceph` prints it to stderr. */
  readonly status: string
  /** Bytes that `ceph` prints to stdout. */
  readonly output: Buffer
  /** Decodes the output as UTF-8. */
  text(): string
  /**
   * Parses the output as JSON. A line such as `'status'` is answered in plain text, as by `ceph`: send
   * `{ prefix: 'status', format: 'json' }`. Integers beyond 2⁵³ lose digits; use `text()` where that matters.
   *
   * @throws CommandOutputError if the output is not JSON
   */
  json<T = Result>(): T
}

/** Bytes of a command's JSON and of its input. */
const MAX_COMMAND_BYTES = 1024 * 1024
const MAX_INPUT_BYTES = 64 * 1024 * 1024

/** A command ready to be sent. */
export interface PreparedCommand {
  readonly json: string
  readonly prefix: string
}

/** @throws TypeError for a command without a prefix or JSON form, and for invalid input; RangeError if either is too large */
export function prepareCommand(cmd: MonCommand, input: BytesLike | undefined): PreparedCommand {
  const command = typeof cmd === 'string' && !cmd.trimStart().startsWith('{') ? { prefix: cmd.trim() } : cmd
  const json = typeof command === 'string' ? command : stringify(command)
  const prefix = prefixOf(typeof command === 'string' ? parseObject(command) : command)
  // A toJSON() method of the caller may return undefined.
  if (typeof (json as unknown) !== 'string') throw invalidArgument('command', 'The command cannot be written as JSON')
  const bytes = Buffer.byteLength(json)
  if (bytes > MAX_COMMAND_BYTES) throw outOfRange('command', `Command of ${bytes} bytes, at most ${MAX_COMMAND_BYTES}`)
  const inputBytes = input === undefined ? 0 : toBytes(input, "A command's input").length
  if (inputBytes > MAX_INPUT_BYTES) {
    throw outOfRange('input', `Command input of ${inputBytes} bytes, at most ${MAX_INPUT_BYTES}`)
  }
  // A string may be a whole command line, and the prefix goes into errors and diagnostics.
  return { json, prefix: redactKeys(prefix) }
}

/** The prefix must be an own property: JSON leaves out inherited ones. */
function prefixOf(command: unknown): string {
  const own = typeof command === 'object' && command !== null && Object.hasOwn(command, 'prefix')
  const prefix = own ? (command as { readonly prefix: unknown }).prefix : undefined
  if (typeof prefix === 'string' && prefix.trim() !== '') return prefix
  throw invalidArgument('command', 'A command needs a prefix, such as "status"')
}

/** Whether all arguments are text, whole numbers or the like, as in nearly every command. */
function isPlain(command: unknown): boolean {
  if (typeof command !== 'object' || command === null) return false
  for (const key in command) {
    const type = typeof (command as Readonly<Record<string, unknown>>)[key]
    if (type !== 'string' && type !== 'number' && type !== 'boolean') return false
  }
  return true
}

/** JSON in which a bigint is a number of any size and a CephFloat always has its point. */
function stringify(command: unknown): string {
  // With a function that looks at each value, JSON.stringify takes several times as long.
  if (isPlain(command)) return JSON.stringify(command)
  const write = (mark: (text: string) => unknown): string =>
    JSON.stringify(command, (_key, value: unknown) => {
      if (typeof value === 'bigint') return mark(String(value))
      return value instanceof CephFloat ? mark(value.text) : value
    })
  try {
    let marked = 0
    const json = write(() => marked++)
    if (marked === 0) return json
    // The mark must not occur in the command, so that nothing else is replaced.
    let mark = 'number'
    while (json.includes(mark)) mark += '_'
    return write(text => `${mark}:${text}`).replaceAll(new RegExp(`"${mark}:([-+.\\de]+)"`, 'g'), '$1')
  } catch (cause) {
    throw invalidArgument('command', 'The command cannot be written as JSON', { cause })
  }
}

function parseObject(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch (cause) {
    throw invalidArgument('command', 'The command begins like JSON and is none', { cause })
  }
}

/** @throws as prepareCommand() */
export function commandRequest(
  fsid: string,
  cmd: MonCommand,
  { input: given, signal, timeout, resend }: CommandOptions = {}
): Request<CommandReply> {
  const input = given === undefined ? undefined : toBytes(given, "A command's input")
  const command = prepareCommand(cmd, input)
  const { prefix } = command
  return {
    what: `command ${prefix}`,
    encode: tid => encodeCommand(command, input, fsid, tid),
    inputBytes: input?.length ?? 0,
    replyType: monCommandAck.type,
    readOnly: isReadOnly(prefix),
    silence: {},
    decode: reply => decodeCommandReply(reply, prefix),
    signal,
    timeout,
    resend
  }
}

export function encodeCommand(
  { json }: PreparedCommand,
  input: Uint8Array | undefined,
  fsid: string,
  tid: bigint
): OutgoingMessage {
  const { type, version, compatVersion, front } = encodeMessage(monCommand, { version: 0n, fsid, cmd: [json] })
  const message = { type, version, compatVersion, front, tid }
  return input === undefined ? message : { ...message, data: input }
}

/** @throws MonCommandError for a negative code; CodecError */
export function decodeCommandReply(message: Message, prefix: string): CommandReply {
  return commandReplyOf(decodeFront(monCommandAck, message), message.data, prefix)
}

/** @throws MonCommandError for a negative code */
export function commandReplyOf(
  { r: code, rs: status }: { readonly r: number; readonly rs: string },
  data: Uint8Array,
  prefix: string
): CommandReply {
  const output = toBuffer(data)
  if (code < 0) throw new MonCommandError({ code, status, output }, prefix)
  const text = (): string => new TextDecoder().decode(output)
  const json = <T>(): T => {
    try {
      return JSON.parse(text()) as T
    } catch {
      throw new CommandOutputError(prefix, output)
    }
  }
  return { code, status, output, text, json }
}
