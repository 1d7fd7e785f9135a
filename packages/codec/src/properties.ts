/*
  The properties of a caller's objects
*/

/** Returns whether a prototype chain ends here: at null, or at the `Object.prototype` of any realm. */
export const isRoot = (level: object | null): boolean =>
  level === Object.prototype || level === null || Object.hasOwn(level, 'isPrototypeOf')

/** Returns whether an object has a value that a spread misses: one that is inherited, a getter of its class, or not enumerable. */
export function hasHiddenFields(object: object): boolean {
  for (let level: object | null = object; !isRoot(level); level = Object.getPrototypeOf(level) as object | null) {
    for (const name of Object.getOwnPropertyNames(level)) {
      if (Object.prototype.propertyIsEnumerable.call(object, name)) continue
      if (typeof Object.getOwnPropertyDescriptor(level, name)?.value !== 'function') return true
    }
  }
  return false
}
