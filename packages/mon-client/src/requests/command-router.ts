import { InvalidCommandError, knownCommand } from '@cephwire/commands'
import { commandRequest, prepareCommand } from './command.js'
import { loadDaemons } from './tell.js'
import type * as Words from '@cephwire/commands/words'
import type { DescribedCommand, GivenCommand } from '@cephwire/commands/words'
import type { Core } from '../core.js'
import type { CommandOptions, CommandReply, MonCommand } from './command.js'
import type { CommandTrace } from './command-trace.js'
import type { Request } from './request.js'

const DESCRIBE: MonCommand = 'get_command_descriptions'
let words: Promise<typeof Words> | undefined

/** The code that reads descriptions. Loaded when the first have come. */
export const loadWords = (): Promise<typeof Words> => (words ??= import('@cephwire/commands/words'))

/**
 * Validates commands and sends them to the monitors or to the manager, in the order of the calls.
 *
 * A command that matches a built-in signature is sent at once. Any other needs the cluster's command descriptions. These are
 * fetched once per session for all commands that wait, and again before a command is refused, since a manager module may have
 * added it.
 */
export class CommandRouter {
  readonly #core: Core
  #cached: { readonly session: unknown; readonly describe: (given: GivenCommand) => DescribedCommand } | undefined
  /** The result of the last fetch. Throws the error of the fetch if that failed. */
  #fetched: ((command: GivenCommand) => DescribedCommand) | undefined
  /** The request for the descriptions, from when it is sent until its reply is parsed. */
  #fetching: Request<CommandReply> | undefined
  /** Number of commands that wait for the descriptions. Later commands wait too, so that they cannot overtake these. */
  #queued = 0

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Sends a command. The wait for the descriptions counts for its timeout.
   *
   * @param trace receives the prefix and the target, when the descriptions have told them
   * @throws as MonClient.command()
   */
  run(given: GivenCommand, options: CommandOptions, trace?: CommandTrace): Promise<CommandReply> {
    const builtIn = knownCommand(given) as MonCommand | undefined
    if (builtIn === undefined) return this.#runDescribed(given, undefined, options, trace)
    if (this.#queued > 0) return this.#runDescribed(given, prepareCommand(builtIn, options.input).json, options)
    return this.#core.requests.run(commandRequest(this.#core.monmaps.monmap.fsid, builtIn, options))
  }

  /** @param builtIn the JSON of a command that is valid already, and only waits for its turn */
  async #runDescribed(
    given: GivenCommand,
    builtIn: string | undefined,
    options: CommandOptions,
    trace?: CommandTrace
  ): Promise<CommandReply> {
    const { requests, monmaps, clock } = this.#core
    const since = clock.now()
    let described = this.#queued > 0 ? undefined : this.#fromCache(given)
    if (described === undefined) {
      this.#queued++
      try {
        described = await this.#afterFetch(options, () =>
          builtIn === undefined ? this.#fetched!(given) : { command: builtIn, ofManager: false }
        )
      } finally {
        this.#queued--
      }
    }
    const { command, ofManager } = described
    if (trace !== undefined) {
      trace.operation = prepareCommand(command, undefined).prefix
      trace.target = ofManager ? 'mgr' : 'mon'
    }
    if (ofManager) return await (await loadDaemons()).commandMgr(this.#core, command, options, since)
    return await requests.run({ ...commandRequest(monmaps.monmap.fsid, command, options), since })
  }

  /** @returns undefined if the descriptions have to be fetched */
  #fromCache(given: GivenCommand): DescribedCommand | undefined {
    if (this.#cached === undefined || this.#cached.session !== this.#core.keeper.session) return undefined
    try {
      return this.#cached.describe(given)
    } catch (error) {
      if (error instanceof InvalidCommandError) return undefined
      throw error
    }
  }

  /** Waits for fresh descriptions, within the command's own limits. Waiting commands continue in the order of the calls. */
  #afterFetch({ input, signal, timeout }: CommandOptions, describe: () => DescribedCommand): Promise<DescribedCommand> {
    const { requests, monmaps } = this.#core
    const { fsid } = monmaps.monmap
    const shared = this.#fetching ?? { ...commandRequest(fsid, DESCRIBE, { timeout: 0 }), background: true }
    const waiting = requests.run({
      ...commandRequest(fsid, DESCRIBE, { input, signal, timeout }),
      waitsFor: shared,
      decode: describe
    })
    if (this.#fetching === undefined) void this.#fetch(shared)
    return waiting
  }

  async #fetch(request: Request<CommandReply>): Promise<void> {
    const { requests, keeper } = this.#core
    this.#fetching = request
    try {
      const { output } = await requests.run(request)
      const { describedCommand, parseDescriptions } = await loadWords()
      const descriptions = parseDescriptions(output)
      const describe = (given: GivenCommand): DescribedCommand => describedCommand(given, descriptions)
      this.#cached = { session: keeper.session, describe }
      this.#fetched = describe
    } catch (error) {
      this.#fetched = () => {
        throw error
      }
    }
    this.#fetching = undefined
    requests.release(request)
  }
}
