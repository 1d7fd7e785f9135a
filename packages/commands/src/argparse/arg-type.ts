import { CephError } from '@cephwire/codec'
import { redactKeys } from '@cephwire/codec/internal'

/**
 * Value of a command argument. Integers are bigints and floats are numbers, because monitors distinguish 1 from 1.0.
 */
export type ArgValue = string | boolean | bigint | number

/** Parsed command: a map with the `prefix` and the arguments by name. */
export type CommandObject = ReadonlyMap<string, ArgValue | readonly ArgValue[]>

/**
 * Serializes a parsed command to the JSON that `ceph` sends. Floats keep their fraction (`1.0`), and bigints stay
 * exact.
 */
export function commandToJson(command: CommandObject): string {
  return `{${[...command].map(([name, value]) => `${JSON.stringify(name)}: ${valueToJson(value)}`).join(', ')}}`
}

function valueToJson(value: ArgValue | readonly ArgValue[]): string {
  switch (typeof value) {
    case 'bigint':
      return value.toString()
    case 'number':
      return floatToJson(value)
    case 'string':
    case 'boolean':
      return JSON.stringify(value)
    default:
      return `[${value.map(valueToJson).join(', ')}]`
  }
}

function floatToJson(value: number): string {
  const text = String(value)
  return /^-?\d+$/.test(text) ? `${text}.0` : text
}

/** Reason why a command line does not match a command signature. */
type ArgumentFault =
  /** An argument has an invalid value. */
  | 'invalid'
  /** The words do not match the command prefix. */
  | 'prefix'
  /** A required argument is missing. */
  | 'missing'
  /** There are too few arguments. */
  | 'too-few'

/** Error for a command line that does not match a signature (`ERR_CEPH_ARGUMENT`), as in ceph_argparse.py. */
export class ArgumentError extends CephError {
  override readonly code = 'ERR_CEPH_ARGUMENT'
  readonly fault: ArgumentFault
  /** Reason why a preceding optional argument rejected the unused word, if one did. */
  readonly previousRejection: string | undefined
  /** Name of the invalid or missing argument, if the error concerns an argument. */
  argument: string | undefined
  /** Values that the argument accepts, such as `<int[0-]>` or `replicated|erasure`. */
  allowed: string | undefined

  constructor(message: string, fault: ArgumentFault = 'invalid', previousRejection?: string) {
    super(message)
    this.fault = fault
    this.previousRejection = previousRejection && redactKeys(previousRejection)
  }
}

/** Parser for one argument type of ceph_argparse.py, such as CephInt or CephChoices. */
export interface ArgType {
  /**
   * Validates a command-line word and returns its value.
   * @param partial whether to accept the beginning of a valid value
   * @throws ArgumentError if the word is invalid for this type
   */
  parse(word: string, partial?: boolean): ArgValue
  /** Display form of the type in error messages, such as `<int[0-7]>`. */
  readonly text: string
  /** All valid values, if the type is an enumeration. */
  readonly choices?: readonly string[] | undefined
}

/** Type-specific fields of an argument description, such as `range`, `strings` and `goodchars`. */
export type ArgTypeParameters = Readonly<Record<string, unknown>>
