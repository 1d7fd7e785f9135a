import { lockMethods } from './lock.js'
import { dataMethods, objectMapMethods } from './rbd-data.js'
import { directoryMethods } from './rbd-directory.js'
import { groupMethods } from './rbd-group.js'
import { headerMethods } from './rbd-header.js'
import type { ClassMethod } from './class-method.js'

const classes: Readonly<Record<string, Readonly<Record<string, { readonly call: ClassMethod }>>>> = {
  lock: lockMethods,
  rbd: { ...headerMethods, ...directoryMethods, ...groupMethods, ...objectMapMethods, ...dataMethods }
}

/** Returns the built-in class methods by `class.method`. */
export function builtinClassMethods(): Map<string, ClassMethod> {
  return new Map(
    Object.entries(classes).flatMap(([className, methods]) =>
      Object.entries(methods).map(([name, method]) => [`${className}.${name}`, method.call] as const)
    )
  )
}
