/*
  The debug log: one line on stderr for each event of the diagnostics channels (docs/diagnostics.md)

  Each package gives the line of a channel where it creates that channel. The log is an ordinary subscriber, so it costs nothing
  while it is off.
*/
import { channel, subscribe, unsubscribe } from 'node:diagnostics_channel'
import { debuglog } from 'node:util'
import { redactKeys } from '@cephwire/codec/internal'
import type { Channel } from 'node:diagnostics_channel'

/** Name of a part of the log in NODE_DEBUG. */
export type DebugSection = 'cephwire' | 'cephwire:frames'

interface LoggedChannel {
  readonly channel: Channel
  readonly section: DebugSection
  readonly format: (message: never) => string
  listener?: ((message: unknown) => void) | undefined
}

/** Sections that a program turns on itself, and the destination of their lines. */
export interface DebugOutput {
  readonly sections: readonly DebugSection[]
  readonly write: (line: string) => void
}

const channels: LoggedChannel[] = []
let output: DebugOutput | undefined

/**
 * Returns a diagnostics channel whose messages also appear in the debug log.
 * @param format returns the line for a message. It must leave out secrets, the arguments of commands, and data.
 */
export function loggedChannel(
  name: string,
  format: (message: never) => string,
  section: DebugSection = 'cephwire'
): Channel {
  const logged = { channel: channel(name), section, format }
  channels.push(logged)
  resubscribe(logged)
  return logged.channel
}

/** Turns sections on in a running process, for which Node has already read NODE_DEBUG. Replaces the sections of an earlier call. */
export function setDebugOutput(next: DebugOutput): void {
  output = next
  channels.forEach(resubscribe)
}

function resubscribe(logged: LoggedChannel): void {
  if (logged.listener !== undefined) unsubscribe(logged.channel.name, logged.listener)
  const write = writerOf(logged.section)
  logged.listener =
    write && (message => write(`${new Date().toISOString()} ${safeLine(logged.format(message as never))}`))
  if (logged.listener !== undefined) subscribe(logged.channel.name, logged.listener)
}

/** Returns the function that writes the lines of a section, or undefined if the section is off. */
function writerOf(section: DebugSection): ((line: string) => void) | undefined {
  if (output?.sections.includes(section) === true) {
    const { write } = output
    return line => write(`${section.toUpperCase()} ${process.pid}: ${line}\n`)
  }
  // Other runtimes imitate debuglog(), and may not look at the variable.
  if (process.env['NODE_DEBUG'] === undefined) return undefined
  const log = debuglog(section)
  return log.enabled ? line => log('%s', line) : undefined
}

/** Redacts keys and escapes control characters, since names come from callers and peers. */
const safeLine = (text: string): string =>
  redactKeys(text).replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, c => `\\u{${c.codePointAt(0)!.toString(16)}}`)

/** Describes the failure of a connection or a session. */
export function formatFailure(error: unknown): string {
  const { message } = Object(error) as { readonly message?: unknown }
  return typeof message === 'string' ? message : 'aborted'
}

/** Describes how a request has ended. The message of its error is left out, because daemons quote the arguments in it. */
export function formatOutcome(error: unknown, millis: number): string {
  const duration = `${millis.toFixed(1)} ms`
  if (error === undefined) return `done in ${duration}`
  const { code, reason } = Object(error) as { readonly code?: unknown; readonly reason?: unknown }
  if (typeof code !== 'string') return `cancelled after ${duration}`
  return `failed after ${duration}: ${code}${typeof reason === 'string' ? ` (${reason})` : ''}`
}
