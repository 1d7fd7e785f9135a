import { Errno } from '@cephwire/codec'
import { checkOptions } from '@cephwire/internal'
import { fail } from '../errors.js'
import { formatJson } from '../format.js'
import { describeSignature, parseSignature } from './signature.js'
import type { AuthEntity } from '@cephwire/auth'
import type { EntityAddrvec, EntityName, Features } from '@cephwire/codec'
import type { MonCap } from '../caps/mon-cap.js'
import type { JsonValue } from '../format.js'
import type { ClusterState } from '../state/cluster-state.js'
import type { CommandArgs, Signature } from './signature.js'
import type { OptionKinds } from '@cephwire/internal'

/** Flags of a command: src/mon/MonCommand.h */
export const CommandFlag = {
  None: 0,
  Noforward: 1,
  Obsolete: 2,
  Deprecated: 4,
  Mgr: 8,
  Poll: 16,
  Hidden: 32,
  /** Noforward and Hidden. */
  Tell: 33
} as const

/** Who sends a command. */
export interface CommandCaller {
  /** `client.admin` */
  readonly entity: AuthEntity
  /** `client.4123` */
  readonly name: EntityName
  readonly globalId: bigint
  readonly addrs: EntityAddrvec
  readonly features: Features
  readonly caps: MonCap
}

/** A session as others see it: for `sessions` and `features`. */
export interface SessionInfo extends CommandCaller {
  readonly conMode: 'crc' | 'secure'
  readonly protocol: 'msgr2.1' | 'msgr2.0' | 'msgr1'
}

/** What a command may know of a monitor. */
export interface CommandMonitor {
  readonly name: string
  /** −1 when the map does not have this monitor. */
  readonly rank: number
  readonly addrs: EntityAddrvec
  readonly inQuorum: boolean
  /** `leader`, `peon` or `probing`, as mon_status has it. */
  readonly state: string
  readonly sessions: readonly SessionInfo[]
}

/** What a handler gets to know. */
export interface CommandContext {
  readonly cluster: ClusterState
  /** The monitor that was asked. */
  readonly monitor: CommandMonitor
  /** All monitors of the cluster. */
  readonly monitors: readonly CommandMonitor[]
  readonly caller: CommandCaller
  readonly prefix: string
  readonly args: CommandArgs
  /** The input buffer, as `ceph -i` sends it. */
  readonly input: Buffer
  /** `plain`, `json`, `json-pretty` or whatever else the client asks for. */
  readonly format: string
  /** Whether the client asks for JSON. A handler that has a text for people returns it when this is false. */
  readonly json: boolean
  /** Aborted when nobody waits for the answer any more. */
  readonly signal: AbortSignal
}

/** What a command prints: text and bytes go out as they are, anything else as JSON in the format that was asked for. */
export type CommandOutput = JsonValue | Uint8Array

/** What a handler answers: nothing at all is success. */
export interface CommandResult {
  /** 0, or a negative errno of Linux. */
  readonly code?: number | undefined
  /** For people; `ceph` prints it on stderr. */
  readonly status?: string | undefined
  readonly output?: CommandOutput
}

/** May throw a CommandError instead of answering. */
export type CommandHandler = (context: CommandContext) => CommandResult | undefined | Promise<CommandResult | undefined>

/** A command to register. */
export interface CommandInit {
  /** As in Ceph's MonCommands.h: `config-key get name=key,type=CephString` */
  readonly signature: string
  readonly help?: string
  /** The service whose caps the caller needs. Default: `mon`. */
  readonly module?: string
  /** The caps that the caller needs, some of `rwx`. Default: `r`. */
  readonly perm?: string
  /** A mask of {@link CommandFlag}. */
  readonly flags?: number
  readonly handler: CommandHandler
}

/** Makes the commands of one service that need the same caps. */
export const commandsOf =
  (module: string, perm: string) =>
  (signature: string, help: string, handler: CommandHandler, flags: number = CommandFlag.None): CommandInit => ({
    signature,
    help,
    module,
    perm,
    flags,
    handler
  })

/** A registered command. */
export interface Command extends Required<Omit<CommandInit, 'signature'>> {
  readonly signature: Signature
}

const commandKinds = {
  signature: 'string',
  help: 'string',
  module: 'string',
  perm: 'string',
  flags: 'size',
  handler: 'function'
} as const satisfies OptionKinds<CommandInit>

const MAX_DESCRIPTIONS = 16

/** Commands by prefix. */
export class CommandTable {
  readonly #commands = new Map<string, Command>()
  /** By the features of the client, until a command is added or removed. */
  readonly #descriptions = new Map<Features, string>()

  /**
   * Adds a command. It replaces the one with the same prefix.
   *
   * @throws TypeError when the signature is not valid
   */
  register(command: CommandInit): this {
    checkOptions(command, commandKinds, 'commands.register')
    const { signature, help = '', module = 'mon', perm = 'r', flags = 0, handler } = command
    const parsed = parseSignature(signature)
    this.#descriptions.clear()
    this.#commands.set(parsed.prefix, { signature: parsed, help, module, perm, flags, handler })
    return this
  }

  /** @returns whether there was such a command */
  unregister(prefix: string): boolean {
    this.#descriptions.clear()
    return this.#commands.delete(prefix)
  }

  lookup(prefix: string): Command | undefined {
    return this.#commands.get(prefix)
  }

  /** @throws CommandError −22 when there is no such command, −95 when it is obsolete */
  require(prefix: string): Command {
    const command = this.lookup(prefix)
    if (command === undefined) throw fail(Errno.EINVAL, 'command not known')
    if ((command.flags & CommandFlag.Obsolete) !== 0) {
      throw fail(Errno.ENOTSUP, 'command is obsolete; please check usage and/or man page')
    }
    return command
  }

  /** In the order in which they were registered. */
  get commands(): readonly Command[] {
    return [...this.#commands.values()]
  }

  /** The output of `get_command_descriptions` for clients with these features: JSON. */
  descriptions(features: Features): string {
    const known = this.#descriptions.get(features)
    if (known !== undefined) return known
    const entries = this.commands.map(({ signature, help, module, perm, flags }, i) => [
      `cmd${String(i).padStart(3, '0')}`,
      { sig: describeSignature(signature, features), help, module, perm, flags }
    ])
    const descriptions = formatJson(Object.fromEntries(entries) as JsonValue)
    // Clients choose the features that they announce, so the number of entries needs a limit.
    if (this.#descriptions.size < MAX_DESCRIPTIONS) this.#descriptions.set(features, descriptions)
    return descriptions
  }
}
