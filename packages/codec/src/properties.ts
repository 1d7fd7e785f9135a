/*
  The properties of a caller's objects
*/

/** Returns whether a prototype chain ends here: at null, or at the `Object.prototype` of any realm. */
export const isRoot = (level: object | null): boolean =>
  level === Object.prototype || level === null || Object.hasOwn(level, 'isPrototypeOf')

/**
 * Returns the name of a field that a spread misses, if the object has one: an inherited field, or a getter, a string or a number
 * that is not enumerable. Other hidden values are helpers and flags, such as `util` of node-config and `__esModule`.
 */
export function findHiddenField(object: object): string | undefined {
  for (let level: object | null = object; !isRoot(level); level = Object.getPrototypeOf(level) as object | null) {
    for (const name of Object.getOwnPropertyNames(level)) {
      if (Object.prototype.propertyIsEnumerable.call(object, name)) continue
      const property = Object.getOwnPropertyDescriptor(level, name)
      if (property !== undefined && isField(property)) return name
    }
  }
  return undefined
}

function isField(property: PropertyDescriptor): boolean {
  const type = typeof property.value
  if (property.get !== undefined) return true
  return property.enumerable === true ? type !== 'function' : ['string', 'number', 'bigint'].includes(type)
}
