import { CodecError, Errno, isError, toBytes } from '@cephwire/codec'
import { CommandError, fail } from '../errors.js'
import { formatJson } from '../format.js'
import { badField, validateArgs } from './signature.js'
import type { CommandValue } from './signature.js'
import type { Command, CommandContext, CommandOutput, CommandResult, CommandTable } from './command-table.js'

/** A command that a client has sent. */
interface CommandRequest extends Omit<CommandContext, 'prefix' | 'args' | 'format' | 'json'> {
  /** Strings of the message. */
  readonly cmd: readonly string[]
  /** Time for the handler, in milliseconds. */
  readonly handlerTimeout: number
  readonly maxOutputBytes: number
}

/** What goes into the MMonCommandAck. */
export interface CommandAnswer {
  readonly code: number
  readonly status: string
  readonly output: Uint8Array
}

const NOTHING = new Uint8Array(0)

/** Runs a command. It always answers, whatever happens. */
export async function runCommand(table: CommandTable, request: CommandRequest): Promise<CommandAnswer> {
  try {
    const parsed = parseCommand(request.cmd)
    if (parsed.prefix === 'get_command_descriptions') {
      return success({ output: table.descriptions(request.caller.features) }, 'json', request)
    }
    const command = table.require(parsed.prefix)
    checkCaps(command, parsed, request)
    return success(await callHandler(command, parsed, request), parsed.format, request)
  } catch (error) {
    return failure(error)
  }
}

function checkCaps({ module, perm }: Command, { prefix, values }: ParsedCommand, { caller }: CommandRequest): void {
  const args = new Map<string, string>()
  for (const [name, value] of values) {
    if (name === 'caps' && Array.isArray(value) && value.length % 2 === 0) {
      for (let i = 0; i < value.length; i += 2) args.set(`caps_${value[i]}`, String(value[i + 1]))
    } else if (name !== 'prefix') args.set(name, Array.isArray(value) ? `[${value.join(',')}]` : String(value))
  }
  const { entity, addrs } = caller
  const host = addrs[0]?.host
  const request = { entity, service: module, command: prefix, args, perm, ...(host === undefined ? {} : { host }) }
  if (!caller.caps.isCapable(request)) throw fail(Errno.EACCES, 'access denied')
}

/** @throws CommandError −110 when the handler takes too long */
async function callHandler(
  command: Command,
  { prefix, format, values }: ParsedCommand,
  request: CommandRequest
): Promise<CommandResult> {
  const { cluster, monitor, monitors, caller, input, signal, handlerTimeout } = request
  const args = validateArgs(command.signature, values)
  const json = format === 'json' || format === 'json-pretty'
  const context = { cluster, monitor, monitors, caller, prefix, args, input, format, json, signal }
  const result = command.handler(context)
  if (result === undefined || !('then' in result)) return result ?? {}
  const patience = new AbortController()
  const tooLate = cluster.time.clock.sleep(handlerTimeout, { signal: AbortSignal.any([patience.signal, signal]) })
  try {
    return (await Promise.race([result, tooLate.then(timedOut)])) ?? {}
  } finally {
    patience.abort()
    tooLate.catch(() => undefined)
  }
}

const timedOut = (): never => {
  throw fail(Errno.ETIMEDOUT, 'The handler of the command did not answer in time')
}

function success(
  { code = 0, status = '', output }: CommandResult,
  format: string,
  request: CommandRequest
): CommandAnswer {
  checkAnswer(code, status)
  const rendered = renderOutput(output, format)
  if (rendered.length > request.maxOutputBytes) {
    throw fail(Errno.EIO, `The output of ${rendered.length} bytes is over the limit of ${request.maxOutputBytes}`)
  }
  return { code, status, output: rendered }
}

/** Handlers in JavaScript can return anything. */
function checkAnswer(code: unknown, status: unknown): void {
  if (!isCode(code)) {
    throw fail(Errno.EIO, `The handler answered with the code ${String(code)}, which is no 32-bit integer`)
  }
  if (typeof status !== 'string') {
    throw fail(Errno.EIO, `The handler answered with a ${typeof status} as its status, which is no text`)
  }
  if (status !== wellFormed(status)) {
    throw fail(Errno.EIO, 'The handler answered with half a surrogate pair in its status')
  }
}

const isCode = (code: unknown): boolean => Number.isInteger(code) && (code as number) === ((code as number) | 0)

/** Handlers can throw anything. */
function failure(error: unknown): CommandAnswer {
  const status = wellFormed(textOf(error))
  if (error instanceof CommandError && isCode(error.errno)) return { code: error.errno, status, output: NOTHING }
  return { code: error instanceof CodecError ? -Errno.EINVAL : -Errno.EIO, status, output: NOTHING }
}

function textOf(error: unknown): string {
  try {
    return String(isError(error) ? error.message : error)
  } catch {
    return 'The handler failed with what has no text'
  }
}

/** What MMonCommand and MCommand carry. */
interface ParsedCommand {
  readonly prefix: string
  readonly format: string
  /** All values, including prefix and format. */
  readonly values: ReadonlyMap<string, CommandValue>
}

/** Bytes of all strings of a command. */
const MAX_COMMAND_BYTES = 1_048_576
const MAX_SHOWN = 200

/**
 * Reads a command. Its strings together are one JSON object of simple values.
 *
 * @throws CommandError with the monitor's words
 */
function parseCommand(cmd: readonly string[]): ParsedCommand {
  if (cmd.length === 0) throw fail(Errno.EINVAL, 'no command specified')
  const text = cmd.join('')
  if (Buffer.byteLength(text) > MAX_COMMAND_BYTES)
    throw fail(Errno.EINVAL, `command is longer than ${MAX_COMMAND_BYTES} bytes`)
  const values = toValues(text)
  const prefix = values.get('prefix')
  if (prefix === undefined) throw fail(Errno.EINVAL, 'command prefix not found')
  if (typeof prefix !== 'string') throw badField('prefix')
  if (prefix === '') throw fail(Errno.EINVAL, 'command prefix must not be empty')
  const format = values.get('format') ?? 'plain'
  if (typeof format !== 'string') throw badField('format')
  return { prefix, format, values }
}

function toValues(text: string): Map<string, CommandValue> {
  const shown = text.slice(0, MAX_SHOWN)
  let object: unknown
  try {
    object = JSON.parse(text)
  } catch {
    throw fail(Errno.EINVAL, `unparseable JSON ${shown}`)
  }
  const isObject = typeof object === 'object' && object !== null && !Array.isArray(object)
  if (!isObject) throw fail(Errno.EINVAL, `not JSON object ${shown}`)
  const values = new Map<string, CommandValue>()
  for (const [name, value] of Object.entries(object as object)) values.set(name, toValue(value, shown))
  return values
}

/** JSON can escape half a surrogate pair, which has no UTF-8. */
function toValue(value: unknown, shown: string): CommandValue {
  if (typeof value === 'string') return wellFormed(value)
  if (typeof value === 'number' || typeof value === 'boolean') return value
  if (!Array.isArray(value)) throw fail(Errno.EINVAL, `JSON array/object not allowed ${shown}`)
  const type = typeof (value as unknown[])[0]
  if (value.length > 0 && type !== 'string' && type !== 'number') {
    throw fail(Errno.EINVAL, "Can't handle arrays of types other than int, string, or double")
  }
  if (!value.every(item => typeof item === type)) throw fail(Errno.EINVAL, "Can't handle arrays of multiple types")
  return type === 'string' ? (value as string[]).map(wellFormed) : (value as number[])
}

/** The text with U+FFFD for each half of a surrogate pair, which has no UTF-8. */
function wellFormed(text: string): string {
  return text.replace(/\p{Surrogate}/gu, '\ufffd')
}

/** @throws JsonFormatError for a value that JSON cannot express */
function renderOutput(output: CommandOutput, format: string): Uint8Array {
  if (output === undefined) return NOTHING
  if (ArrayBuffer.isView(output)) return toBytes(output)
  if (typeof output === 'string') return new TextEncoder().encode(output)
  return new TextEncoder().encode(formatJson(output, { pretty: format !== 'json' }))
}
