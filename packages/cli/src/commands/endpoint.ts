import { AuthMethodRejectedError } from '@cephwire/auth'
import { MonCommandError, TargetError } from '@cephwire/mon-client'
import { withoutErrnoText } from '../errors.js'
import { tell } from '../io.js'
import { whileWaiting } from '../terminal/progress.js'
import type { CommandReply, MonClient } from '@cephwire/mon-client'
import type { Io } from '../io.js'

/** The answer to a command. A refusal is an answer too. */
export interface CommandAnswer {
  readonly output: Uint8Array
  readonly status: string
  /** Positive if the command was refused, otherwise 0. */
  readonly errno: number
  /** `ENOENT`; empty unless the command was refused. */
  readonly errnoName: string
}

/** Something that takes commands: the cluster through its monitors, or one daemon. */
export interface Endpoint {
  /** `osd.0`; `mon.` for the cluster. */
  readonly name: string
  /**
   * @param json the command
   * @param ofManager whether the cluster describes it as a command of its manager. Default: the client finds out
   */
  send(json: string, input: Uint8Array | undefined, signal: AbortSignal, ofManager?: boolean): Promise<CommandAnswer>
}

/** The cluster: any monitor, or the active manager. */
export function monitors(client: Pick<MonClient, 'command' | 'mgrCommand'>): Endpoint {
  return {
    name: 'mon.',
    send: (json, input, signal, ofManager = false) =>
      answerOf(client[ofManager ? 'mgrCommand' : 'command'](json, { input, signal }))
  }
}

/** @param target a target of client.tell() */
export function daemon(client: MonClient, target: string): Endpoint {
  return {
    name: /^\d/.test(target) ? `pg.${target}` : target === 'mgr' ? 'mgr.None' : target,
    async send(json, input, signal) {
      try {
        // What a daemon does may take minutes. That it has commands is known at once.
        const waitForAnswer = json !== DESCRIBE
        return await answerOf(client.tell(target, json, { input, signal, waitForAnswer }))
      } catch (error) {
        // A TargetError has the errno that `ceph` reports for a daemon that is not in the maps.
        if (!(error instanceof TargetError || error instanceof AuthMethodRejectedError)) throw error
        return {
          output: new Uint8Array(0),
          status: withoutErrnoText(error),
          errno: -error.errno,
          errnoName: error.code
        }
      }
    }
  }
}

async function answerOf(reply: Promise<CommandReply>): Promise<CommandAnswer> {
  try {
    const { output, status } = await reply
    return { output, status, errno: 0, errnoName: '' }
  } catch (error) {
    if (!(error instanceof MonCommandError)) throw error
    const { output, status, errno, code } = error
    return { output, status, errno: -errno, errnoName: code }
  }
}

/** Shows on a terminal that an answer is still awaited. */
export function withProgress(endpoint: Endpoint, io: Io): Endpoint {
  const { name } = endpoint
  const what = `waiting for ${name === 'mon.' ? 'the cluster' : name}`
  return { name, send: (...args) => whileWaiting(what, io, endpoint.send(...args)) }
}

/** Asks for the descriptions of the commands only once. */
export function withKnownCommands(endpoint: Endpoint): Endpoint {
  let described: Promise<CommandAnswer> | undefined
  return {
    name: endpoint.name,
    async send(json, input, signal, ofManager) {
      if (json !== DESCRIBE) return endpoint.send(json, input, signal, ofManager)
      described ??= endpoint.send(json, input, signal)
      try {
        const answer = await described
        if (answer.errno !== 0) described = undefined
        return answer
      } catch (error) {
        described = undefined
        throw error
      }
    }
  }
}

/** The command that returns the descriptions of all commands. */
export const DESCRIBE = '{"prefix": "get_command_descriptions"}'

/** Reports the status of an answer on stderr, with the errno if the command was refused. */
export async function tellStatus(io: Io, { status, errno, errnoName }: CommandAnswer, named = ''): Promise<void> {
  if (errno > 0) await tell(io, `Error ${errnoName}: ${status}`)
  else if (status !== '') await tell(io, named + status)
}
