import { Errno } from '@cephwire/codec'
import { ToolError } from '../tool-error.js'
import type { RbdFlags } from './arguments.js'

/** The pool, namespace, image and snapshot that an `rbd` command operates on. */
export interface Target {
  /** Pool name. Empty if the command line names none, until the default pool has been resolved. */
  readonly pool: string
  readonly namespace: string
  /** Image name, or undefined for a command that operates on a pool. */
  readonly image: string | undefined
  readonly snap: string | undefined
  /** Second positional argument: the output file of an export, or the spec of a new clone. Otherwise empty. */
  readonly path: string
}

/** Creates the error for invalid arguments, which makes `rbd` exit with EINVAL. */
export const invalidArgumentError = (message: string): ToolError =>
  new ToolError(`rbd: ${message}`, { exitCode: Errno.EINVAL })

/**
 * Returns the target of a pool command, from a `POOL[/NAMESPACE]` argument or from `--pool` and `--namespace`.
 * @throws ToolError for an invalid spec
 */
export function poolTarget(flags: RbdFlags, [spec = '']: readonly string[]): Target {
  const [pool, namespace, ...more] = flags.pool === undefined ? spec.split('/') : [flags.pool]
  if (more.length > 0) throw invalidArgumentError(`invalid spec '${spec}'`)
  return {
    pool: pool ?? '',
    namespace: namespace ?? flags.namespace ?? '',
    image: undefined,
    snap: undefined,
    path: ''
  }
}

/**
 * Returns the target of an image command. The image spec is the first argument or the value of `--image`; flags supply
 * any parts that it omits. The next argument is the path.
 * @throws ToolError for an invalid spec
 */
export function imageTarget(flags: RbdFlags, args: readonly string[]): Target {
  const [spec, file = '']: readonly (string | undefined)[] = flags.image === undefined ? args : [flags.image, args[0]]
  const { pool = '', namespace = '', snap } = flags
  const target = { pool, namespace, image: undefined, snap, path: flags.path ?? file }
  return spec === undefined ? target : { ...target, ...parseSpec(spec) }
}

/**
 * Parses an image spec: `[POOL/[NAMESPACE/]]IMAGE[@SNAP]`.
 * @throws ToolError if a part is empty or there are too many
 */
export function parseSpec(spec: string): Partial<Target> {
  const at = spec.indexOf('@')
  const parts = (at < 0 ? spec : spec.slice(0, at)).split('/')
  const snap = at < 0 ? undefined : spec.slice(at + 1)
  const image = parts.pop()
  const [pool, namespace, ...more] = parts
  if ([...parts, image, snap].includes('') || more.length > 0) throw invalidArgumentError(`invalid spec '${spec}'`)
  const given = { pool, namespace, image, snap }
  return Object.fromEntries(Object.entries(given).filter(([, part]) => part !== undefined))
}
