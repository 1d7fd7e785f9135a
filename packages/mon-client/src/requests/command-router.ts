import { InvalidCommandError, matchBuiltinSignature } from '@cephwire/commands'
import { commandRequest, isCommandLine, prepareCommand } from './command.js'
import { loadDaemons } from './tell.js'
import type * as Words from '@cephwire/commands/argparse'
import type { CommandInput, ResolvedCommand } from '@cephwire/commands/argparse'
import type { TellContext } from '../daemons/tell.js'
import type { CommandOptions, CommandReply, MonCommand } from './command.js'
import type { CommandTrace } from './command-trace.js'
import type { Request } from './request.js'

const DESCRIBE: MonCommand = 'get_command_descriptions'
/** Matches a command line that starts with the word `ceph`, as when it was pasted from a shell. */
const LEADING_CEPH = /^\s*ceph(\s|$)/
let words: Promise<typeof Words> | undefined

/** Lazily loads the module that parses command descriptions and command lines. */
export const loadWords = (): Promise<typeof Words> => (words ??= import('@cephwire/commands/argparse'))

/**
 * Validates commands and sends them to the monitors or to the manager, in the order of the calls.
 *
 * A command that matches a built-in signature is sent immediately. Any other is validated against the cluster's command
 * descriptions. The descriptions are fetched once per session for all waiting commands, and again before a command is
 * rejected, since a manager module may have added it.
 */
export class CommandRouter {
  readonly #context: TellContext
  /** Validator from the last successful fetch of the command descriptions. It is valid only for that session. */
  #cached: { readonly session: unknown; readonly describe: (given: CommandInput) => ResolvedCommand } | undefined
  /** Validates a command against the last fetched descriptions, or rethrows the error of that fetch. */
  #resolveWithLastFetch: ((command: CommandInput) => ResolvedCommand) | undefined
  /** The pending request for the command descriptions; undefined once its reply has been parsed. */
  #fetching: Request<CommandReply> | undefined
  /**
   * Number of commands that are waiting for the cluster's command descriptions. Later commands queue behind them to
   * preserve the order.
   */
  #queued = 0

  constructor(context: TellContext) {
    this.#context = context
  }

  /**
   * Validates and sends a command. The wait for the command descriptions counts towards its timeout.
   * @param trace updated with the prefix and the target once the descriptions have determined them
   * @throws as MonClient.command()
   */
  run(given: CommandInput, options: CommandOptions, trace?: CommandTrace): Promise<CommandReply> {
    const match = matchBuiltinSignature(given)
    // Every command line with arguments, such as 'osd pool create k8s 128', needs the descriptions to be parsed.
    if (match.kind === 'needs-descriptions') return this.#runDescribed(given, undefined, options, trace)
    // A malformed command takes the same path as a matched one: prepareCommand() throws the error for it.
    const builtIn = match.command as MonCommand
    // Queue behind the commands that wait for descriptions, to keep the call order.
    if (this.#queued > 0) return this.#runDescribed(given, prepareCommand(builtIn, options.input).json, options)
    return this.#context.requests.run(commandRequest(this.#context.monmaps.monmap.fsid, builtIn, options))
  }

  /**
   * Sends a command once the cluster's command descriptions are available.
   * @param builtIn the command's JSON, if it already matches a built-in signature and waits only to preserve the order
   *   of the calls
   */
  async #runDescribed(
    given: CommandInput,
    builtIn: string | undefined,
    options: CommandOptions,
    trace?: CommandTrace
  ): Promise<CommandReply> {
    if (typeof given === 'string' && LEADING_CEPH.test(given)) {
      throw new InvalidCommandError(`Leave out the leading "ceph": for example, command('health') runs "ceph health"`)
    }
    const { requests, monmaps, clock } = this.#context
    const since = clock.now()
    let described = this.#queued > 0 ? undefined : this.#fromCache(given)
    if (described === undefined) {
      this.#queued++
      try {
        // The callback runs once #fetch() has set #resolveWithLastFetch. The command itself is sent at the end of this method.
        described = await this.#afterFetch(options, () =>
          builtIn === undefined ? this.#resolveWithLastFetch!(given) : { command: builtIn, isMgrCommand: false }
        )
      } finally {
        this.#queued--
      }
    }
    const { command: resolved, isMgrCommand } = described
    // Errors and diagnostics shorten a plain string, since it may contain secrets. A validated string is a bare prefix,
    // so it is passed as an object, which they show in full.
    const command = isCommandLine(resolved) ? { prefix: resolved } : resolved
    if (trace !== undefined) {
      trace.operation = prepareCommand(command, undefined).prefix
      trace.target = isMgrCommand ? 'mgr' : 'mon'
    }
    if (isMgrCommand) return await (await loadDaemons()).commandMgr(this.#context, command, options, since)
    return await requests.run({ ...commandRequest(monmaps.monmap.fsid, command, options), since })
  }

  /**
   * Validates a command against the command descriptions cached for this session. Returns undefined if the descriptions
   * have to be fetched first.
   */
  #fromCache(given: CommandInput): ResolvedCommand | undefined {
    if (this.#cached === undefined || this.#cached.session !== this.#context.keeper.session) return undefined
    try {
      return this.#cached.describe(given)
    } catch (error) {
      if (error instanceof InvalidCommandError) return undefined
      throw error
    }
  }

  /**
   * Waits until the command descriptions have been fetched again, subject to the command's timeout and signal. Waiting
   * commands resume in the order of the calls.
   */
  #afterFetch({ input, signal, timeout }: CommandOptions, validate: () => ResolvedCommand): Promise<ResolvedCommand> {
    const { requests, monmaps } = this.#context
    const { fsid } = monmaps.monmap
    // The request that #fetch() really sends: one `get_command_descriptions` for all waiting commands. It has no timeout
    // or signal, so that one caller giving up does not fail the others.
    const shared = this.#fetching ?? { ...commandRequest(fsid, DESCRIBE, { timeout: 0 }), background: true }
    // A placeholder that is never sent: it gives this caller its own timeout and signal. When #fetch() has parsed the
    // descriptions, requests.release() calls `validate`, and `waiting` resolves to the caller's validated command.
    const waiting = requests.run({
      ...commandRequest(fsid, DESCRIBE, { input, signal, timeout }),
      waitsFor: shared,
      decode: validate
    })
    if (this.#fetching === undefined) void this.#fetch(shared)
    return waiting
  }

  async #fetch(request: Request<CommandReply>): Promise<void> {
    const { requests, keeper } = this.#context
    this.#fetching = request
    try {
      const { output } = await requests.run(request)
      const { resolveCommand, parseDescriptions } = await loadWords()
      const descriptions = parseDescriptions(output)
      const describe = (given: CommandInput): ResolvedCommand => resolveCommand(given, descriptions)
      this.#cached = { session: keeper.session, describe }
      this.#resolveWithLastFetch = describe
    } catch (error) {
      this.#resolveWithLastFetch = () => {
        throw error
      }
    }
    this.#fetching = undefined
    requests.release(request)
  }
}
