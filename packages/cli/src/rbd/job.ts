import { Errno, errnoText, stringifyJson } from '@cephwire/codec'
import { isErrno } from '@cephwire/rados'
import { RadosFailure, tried } from '../rados/failure.js'
import { print } from '../rados/job.js'
import type { Pool, Rados } from '@cephwire/rados'
import type { Image, Rbd } from '@cephwire/rbd'
import type { Io } from '../io.js'
import type { RbdFlags } from './arguments.js'
import type { Target } from './target.js'

/** What a command of `rbd` works with. */
export interface Job {
  readonly rados: Rados
  readonly rbd: Rbd
  readonly target: Target
  /** Returns the value of `rbd_default_pool`. */
  readonly defaultPool: () => Promise<string>
  readonly flags: RbdFlags
  readonly io: Io
  /** For each operation: ^C ends it. */
  readonly op: { readonly signal: AbortSignal }
}

const ENOENT = Errno.ENOENT

/** An error with ENOENT in the words of `rbd`. */
export const missing = (message: string): RadosFailure => new RadosFailure(message, { exitCode: ENOENT })

/** The pool of the target, with its namespace. @throws RadosFailure */
export async function openPool({ rados, target, op }: Job): Promise<Pool> {
  const { pool: name, namespace } = target
  const pool = (await tried(`rbd: error opening pool '${name}'`, rados.openPool(name, op))).with({ namespace })
  if (namespace === '') return pool
  try {
    await pool.stat('rbd_directory', op)
  } catch (error) {
    if (isMissing(error)) throw missing(`rbd: namespace '${namespace}' does not exist.`)
    throw error
  }
  return pool
}

export const isMissing = (error: unknown): boolean => isErrno(error, 'ENOENT')

/** The image as it is now. @throws RadosFailure */
export async function openHead(job: Job): Promise<Image> {
  const { rbd, target, flags, op } = job
  const { pool, namespace, image: name = '' } = target
  await openPool(job)
  const { imageId: id } = flags
  const what = id === undefined ? `image ${name}` : `image with id ${id}`
  const spec = id === undefined ? { pool, namespace, name } : { pool, namespace, id }
  return explained(`rbd: error opening ${what}`, rbd.open(spec, op))
}

/** Returns whether the library has refused an argument, for which librbd returns EINVAL. */
const isInvalidArgument = (error: unknown): boolean =>
  ['ERR_INVALID_ARG_VALUE', 'ERR_OUT_OF_RANGE'].includes((error as { readonly code?: string }).code ?? '')

/** Like tried(), but also says why an image is refused, which the number of the error does not tell. */
export async function explained<T>(what: string, work: Promise<T>): Promise<T> {
  try {
    return await tried(what, work)
  } catch (error) {
    if (isInvalidArgument(error)) {
      throw new RadosFailure(`${what}: (${Errno.EINVAL}) ${errnoText(Errno.EINVAL)}`, {
        cause: error,
        exitCode: Errno.EINVAL
      })
    }
    const { cause } = error as { readonly cause?: { readonly code?: string; readonly message: string } }
    if (cause?.code !== 'ENOTSUP') throw error
    const { message, exitCode } = error as RadosFailure
    throw new RadosFailure(`${message}: ${cause.message.replace(/^ENOTSUP: /, '')}`, { cause, exitCode })
  }
}

/** The image, or the snapshot of it that the target names. @throws RadosFailure */
export async function openImage(job: Job): Promise<Image> {
  const image = await openHead(job)
  return snapshotOf(image, job.target.snap, 'error setting snapshot context: (2) No such file or directory')
}

/** @param otherwise what to say if there is none */
export function snapshotOf(image: Image, snap: string | undefined, otherwise: string): Image {
  if (snap === undefined) return image
  if (!image.snapshots.some(({ name }) => name === snap)) throw missing(otherwise)
  return image.at(snap)
}

/** Adds the line with which a command ends, such as `rbd: du failed`. */
export function ending<T>(line: string, work: Promise<T>): Promise<T> {
  const ended = work.catch((error: unknown) => {
    if (!(error instanceof RadosFailure)) throw error
    const { exitCode, message } = error
    const last = `${line}: (${exitCode}) ${errnoText(exitCode)}`
    throw new RadosFailure(`${message}\n${last}`, { cause: error, exitCode })
  })
  return tried(line, ended)
}

/** Prints JSON if `--format json` asks for it, and text otherwise. */
export async function answer({ flags, io }: Job, json: () => unknown, text: () => string): Promise<void> {
  if (flags.format !== 'json') return print(io, text())
  await print(io, `${stringifyJson(json(), flags.prettyFormat === true ? 4 : 0)}\n`)
}
