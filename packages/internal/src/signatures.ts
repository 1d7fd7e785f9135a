/*
  Runtime validation of the shape of a call, for JavaScript callers. A surplus argument, or a positional argument in place of
  the options object, causes a TypeError that shows the right call. A method gets copies of its arguments, so it may read
  them at any time.
*/
import { copyData, copyOptions } from './copy.js'
import { wrongOptionsObject } from './options.js'

/**
 * Parameters of a method as a caller writes them, such as `oid, { offset, length }`, optionally with a hint for the error
 * message. Braces mark the options object. If they list `encoding`, the method also accepts a string in that position.
 */
export type Signature = string | readonly [parameters: string, hint: string]

/** Methods that the language calls with arguments of its own. */
type ProtocolMethod = 'toJSON' | 'next' | 'return'

type MethodsOf<T, Result> = {
  [Name in keyof T & string]: T[Name] extends (...args: never) => Result ? Name : never
}[Exclude<keyof T & string, ProtocolMethod>]

/** Signatures of all methods of `T`. The compiler reports a method that is missing or in the wrong group. */
export interface Signatures<T> {
  /** Methods that return a promise, and so reject with the TypeError. */
  readonly async: Readonly<Record<MethodsOf<T, Promise<unknown>>, Signature>>
  /** Other methods, which throw the TypeError. */
  readonly sync: Readonly<Record<Exclude<MethodsOf<T, unknown>, MethodsOf<T, Promise<unknown>>>, Signature>>
}

type Method = (this: unknown, ...args: unknown[]) => unknown

/** A parsed signature. */
interface Shape {
  readonly method: string
  /** The right call and the hint, for error messages. */
  readonly usage: string
  readonly maxArguments: number
  /** Whether the last parameter is an options object. */
  readonly hasOptions: boolean
  readonly takesEncoding: boolean
}

function shapeOf(method: string, signature: Signature): Shape {
  const [parameters, hint] = typeof signature === 'string' ? [signature] : signature
  const [positional = '', options] = parameters.split('{')
  return {
    method,
    usage: `${method}(${parameters})${hint === undefined ? '' : `; ${hint}`}`,
    maxArguments: parameters === '' ? 0 : positional.split(',').length,
    hasOptions: options !== undefined,
    takesEncoding: options?.includes('encoding') === true
  }
}

const usageError = (problem: string, usage: string): TypeError =>
  Object.assign(new TypeError(`${problem}. Write ${usage}`), { code: 'ERR_INVALID_ARG_TYPE' })

/** Returns the error for a call that does not have the given shape. An undefined argument counts as omitted. */
function wrongCall(shape: Shape, args: readonly unknown[]): TypeError | undefined {
  const { method, usage, maxArguments, hasOptions, takesEncoding } = shape
  const options = hasOptions ? args[maxArguments - 1] : undefined
  if (options !== undefined && !(takesEncoding && typeof options === 'string')) {
    const message = wrongOptionsObject(options)
    if (message !== undefined) return usageError(`${method}(): options: ${message}`, usage)
  }
  for (let i = maxArguments; i < args.length; i++) {
    if (args[i] !== undefined) return usageError(`${method}(): too many arguments`, usage)
  }
  return undefined
}

/**
 * Validates the arguments of a public function against its signature.
 * @throws TypeError for a surplus argument, or for another value in place of the options object
 */
export function checkArguments(args: ArrayLike<unknown>, name: string, signature: Signature): void {
  const error = wrongCall(shapeOf(name, signature), Array.from(args))
  if (error !== undefined) throw error
}

/** Replaces each argument with a copy. */
function copyArguments({ hasOptions, maxArguments }: Shape, args: unknown[]): void {
  for (let i = 0; i < args.length; i++) {
    if (typeof args[i] === 'object')
      args[i] = hasOptions && i === maxArguments - 1 ? copyOptions(args[i]) : copyData(args[i])
  }
}

/** Returns the methods of `target`, each wrapped in a check and a copy of its arguments. `receiver` replaces their `this`. */
function checkedMethods<T>(target: T, label: string, signatures: Signatures<T>, receiver?: T): [string, Method][] {
  return (['async', 'sync'] as const).flatMap(kind =>
    Object.entries<Signature>(signatures[kind]).map(([name, signature]): [string, Method] => {
      const shape = shapeOf(`${label}.${name}`, signature)
      const method = target[name as keyof T] as Method
      const checked: Method = function (...args) {
        try {
          const error = wrongCall(shape, args)
          if (error !== undefined) throw error
          copyArguments(shape, args)
        } catch (error) {
          // A getter of the caller may throw too.
          const reason = error as Error
          if (kind === 'async') return Promise.reject(reason)
          throw reason
        }
        return method.apply(receiver ?? this, args)
      }
      return [name, Object.defineProperty(checked, 'name', { value: name })]
    })
  )
}

/**
 * Makes the methods of a class, including inherited methods, validate their arguments as {@link checkArguments} does.
 * @param label name of an instance in error messages, such as `pool`
 */
export function enforceSignatures<T extends object>(prototype: T, label: string, signatures: Signatures<T>): void {
  for (const [name, value] of checkedMethods(prototype, label, signatures)) {
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true })
  }
}

/**
 * Returns a group of methods, such as `mon.watch`, that validate their arguments as {@link checkArguments} does. A call of
 * the group itself, such as `mon.watch('osdmap')`, throws a TypeError that shows the right call.
 */
export function createMethodGroup<T extends object>(methods: T, label: string, signatures: Signatures<T>): T {
  const group = (wanted: unknown): never => {
    const all = Object.entries<Signature>({ ...signatures.async, ...signatures.sync })
    const named = all.filter(([name]) => name === wanted)
    const usages = (named.length > 0 ? named : all).map(([name, each]) => shapeOf(`${label}.${name}`, each).usage)
    throw usageError(`${label} is a group of methods, not a method`, usages.join(' or '))
  }
  Object.defineProperty(group, 'name', { value: label })
  return Object.assign(group, Object.fromEntries(checkedMethods(methods, label, signatures, methods))) as unknown as T
}
