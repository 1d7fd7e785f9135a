// Type tests: this file is compiled, but never run.
import { Rados } from '@cephwire/rados'

export function construction(value: unknown): Rados {
  if (value instanceof Rados) return value
  // @ts-expect-error: a client comes from connect()
  return new Rados()
}
