/*
  Reflection for the tests of the API conventions: the public members of an object, and the types inside a result.
*/
import { EventEmitter } from 'node:events'
import { isModuleNamespaceObject } from 'node:util/types'

export const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null

export const isIterable = (value: unknown): value is AsyncIterable<unknown> =>
  isObject(value) && Symbol.asyncIterator in value

/** Returns whether a value is a promise or an async iterable, and so stands for I/O. */
export const isAsync = (value: unknown): boolean => value instanceof Promise || isIterable(value)

/** Returns whether a value is a collection or a plain object without methods, as opposed to a handle. */
export function isData(value: unknown): boolean {
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return true
  if (!isObject(value) || Object.getPrototypeOf(value) !== Object.prototype) return false
  return Object.values(value).every(member => typeof member !== 'function')
}

/** Returns the names of an object's own and inherited members; of a module namespace, those of its functions. */
export function publicMembers(object: object): string[] {
  if (isModuleNamespaceObject(object)) {
    return Object.keys(object).filter(name => /^[a-z]/.test(name) && typeof Reflect.get(object, name) === 'function')
  }
  // A group of methods, such as `mon.watch`.
  if (typeof object === 'function') return Object.keys(object)
  const names = new Set<string>()
  const bases: readonly unknown[] = [null, Object.prototype, EventEmitter.prototype]
  for (let level = object; !bases.includes(level); level = Object.getPrototypeOf(level) as object) {
    for (const name of Object.getOwnPropertyNames(level)) names.add(name)
  }
  return [...names].filter(name => name !== 'constructor' && !name.startsWith('_'))
}

/** Names of sizes and counts, which are numbers. */
const SIZE =
  /^(size|length|offset|count|bytes|objects|kb.*|num[A-Z].*|bytes[A-Z].*)$|(Size|Length|Count|Bytes|Objects|Kb)$/

/**
 * Walks a result, and returns the places that break a convention and the number of Buffers.
 *
 * @param wire keys that are not entered; `*` for all
 */
export function faultsOfResult(result: unknown, wire: readonly string[]): { faults: string[]; buffers: number } {
  const found = { faults: [] as string[], buffers: 0 }
  const seen = new Set<object>()
  const walk = (value: unknown, key: string, path: string): void => {
    if (typeof value === 'bigint' && SIZE.test(key)) found.faults.push(`${path} is a bigint, not a number`)
    if (!isObject(value) || seen.has(value) || value instanceof EventEmitter) return
    seen.add(value)
    if (Buffer.isBuffer(value)) found.buffers++
    else if (value instanceof Uint8Array) found.faults.push(`${path} is a Uint8Array, not a Buffer`)
    else {
      const entries = value instanceof Map ? [...(value as Map<unknown, unknown>)] : Object.entries(value)
      for (const [name, item] of entries) {
        if (!wire.includes(String(name))) walk(item, String(name), `${path}.${String(name)}`)
      }
    }
  }
  if (!wire.includes('*')) walk(result, '', 'result')
  return found
}

/** Reads all that a value contains, and returns its objects with their paths. */
export function objectsIn(value: unknown, path = 'value', found = new Map<object, string>()): Map<object, string> {
  if (!isObject(value) || found.has(value) || value instanceof EventEmitter) return found
  found.set(value, path)
  if (ArrayBuffer.isView(value)) return found
  const isCollection = value instanceof Map || value instanceof Set
  const entries = isCollection ? [...(value as Map<unknown, unknown>).entries()] : Object.entries(value)
  for (const [key, item] of entries) objectsIn(item, `${path}.${isObject(key) ? '?' : String(key)}`, found)
  return found
}

/** Returns the paths of the objects that two values share and that can be changed. */
export function sharedMutable(a: unknown, b: unknown, filter: (object: object) => boolean = isObject): string[] {
  const inB = objectsIn(b)
  return [...objectsIn(a)]
    .filter(([object]) => inB.has(object) && isMutable(object) && filter(object))
    .map(([, path]) => path)
}

function isMutable(object: object): boolean {
  if (ArrayBuffer.isView(object)) return object.byteLength > 0
  if (!(object instanceof Map || object instanceof Set)) return !Object.isFrozen(object)
  try {
    object.delete(Symbol())
    return true
  } catch {
    return false
  }
}
