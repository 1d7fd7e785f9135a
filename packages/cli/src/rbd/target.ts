import { errnoNumber } from '@cephwire/codec'
import { RadosFailure } from '../rados/failure.js'
import type { RbdFlags } from './arguments.js'

/** What a command line is about. */
export interface Target {
  /** Empty if the command line names none, until the default pool is known. */
  readonly pool: string
  readonly namespace: string
  /** Undefined for a command about a pool. */
  readonly image: string | undefined
  readonly snap: string | undefined
  /** The file of an export; empty for other commands. */
  readonly path: string
}

const EINVAL = errnoNumber('EINVAL')!

/** What `rbd` says of wrong words, and exits with EINVAL. */
export const invalid = (message: string): RadosFailure => new RadosFailure(`rbd: ${message}`, { exitCode: EINVAL })

/** `[POOL[/NAMESPACE]]`, or flags. @throws RadosFailure */
export function poolTarget(flags: RbdFlags, [spec = '']: readonly string[]): Target {
  const [pool, namespace, ...more] = flags.pool === undefined ? spec.split('/') : [flags.pool]
  if (more.length > 0) throw invalid(`invalid spec '${spec}'`)
  return {
    pool: pool ?? '',
    namespace: namespace ?? flags.namespace ?? '',
    ...{ image: undefined, snap: undefined, path: '' }
  }
}

/**
 * `[POOL/[NAMESPACE/]]IMAGE[@SNAP]`, which can also follow `--image`, or flags; then the file.
 *
 * @throws RadosFailure
 */
export function imageTarget(flags: RbdFlags, words: readonly string[]): Target {
  const [spec, file = '']: readonly (string | undefined)[] = flags.image === undefined ? words : [flags.image, words[0]]
  const { pool = '', namespace = '', snap } = flags
  const target = { pool, namespace, image: undefined, snap, path: flags.path ?? file }
  return spec === undefined ? target : { ...target, ...parseSpec(spec) }
}

/** `[POOL/[NAMESPACE/]]IMAGE[@SNAP]` @throws RadosFailure */
export function parseSpec(spec: string): Partial<Target> {
  const at = spec.indexOf('@')
  const parts = (at < 0 ? spec : spec.slice(0, at)).split('/')
  const snap = at < 0 ? undefined : spec.slice(at + 1)
  const image = parts.pop()
  const [pool, namespace, ...more] = parts
  if ([...parts, image, snap].includes('') || more.length > 0) throw invalid(`invalid spec '${spec}'`)
  const given = { pool, namespace, image, snap }
  return Object.fromEntries(Object.entries(given).filter(([, part]) => part !== undefined))
}
