import { CephError, redactKeys } from '@cephwire/codec'

/** The value of an argument. Integers are bigints and floats are numbers, since 1 and 1.0 are different for monitors. */
export type ArgValue = string | boolean | bigint | number

/** A command in the form that the monitors expect: the prefix and the arguments by name. */
export type CommandObject = ReadonlyMap<string, ArgValue | readonly ArgValue[]>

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

/** Why words do not fit the signature of a command. */
type ArgumentFault =
  /** The argument does not take the word. */
  | 'invalid'
  /** The words start another command. */
  | 'prefix'
  /** A required argument is missing. */
  | 'missing'
  /** There are too few arguments. */
  | 'too-few'

/** `ERR_CEPH_ARGUMENT`: the words do not fit the command. */
export class ArgumentError extends CephError {
  override readonly code = 'ERR_CEPH_ARGUMENT'
  readonly fault: ArgumentFault
  /** Why an optional argument before did not take the word. */
  readonly before: string | undefined
  /** The argument that is wrong or missing, if it is one. */
  argument: string | undefined
  /** What that argument takes: `<int[0-]>`, `replicated|erasure`. */
  allowed: string | undefined

  constructor(message: string, fault: ArgumentFault = 'invalid', before?: string) {
    super(message)
    this.fault = fault
    this.before = before && redactKeys(before)
  }
}

/** The type of an argument. */
export interface ArgType {
  /**
   * @param partial whether the word may be incomplete
   * @throws ArgumentError
   */
  parse(word: string, partial?: boolean): ArgValue
  /** The name of the type in messages: `<int[0-7]>`. */
  readonly text: string
  /** All possible words, if they are known. */
  readonly choices?: readonly string[]
}

/** The other fields in the description of an argument: `range`, `strings`, `goodchars`, … */
export type ArgTypeParameters = Readonly<Record<string, unknown>>
