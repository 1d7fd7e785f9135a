import { Errno, errnoText, stringifyJson } from '@cephwire/codec'
import { isErrno } from '@cephwire/rados'
import { ToolError, withErrorPrefix } from '../tool-error.js'
import { print } from '../rados/context.js'
import type { Pool, Rados } from '@cephwire/rados'
import type { Image, Rbd } from '@cephwire/rbd'
import type { Io } from '../io.js'
import type { RbdFlags } from './arguments.js'
import type { Target } from './target.js'

/** Context passed to an `rbd` subcommand: the connected clients, the target image or pool, flags and streams. */
export interface RbdContext {
  readonly rados: Rados
  readonly rbd: Rbd
  readonly target: Target
  /** Returns the value of `rbd_default_pool`. */
  readonly defaultPool: () => Promise<string>
  readonly flags: RbdFlags
  readonly io: Io
  /** Options to pass to every op, so that ^C aborts it. */
  readonly op: { readonly signal: AbortSignal }
}

/** Creates the error for a missing image, snapshot or namespace, which makes `rbd` exit with ENOENT. */
export const notFoundError = (message: string): ToolError => new ToolError(message, { exitCode: Errno.ENOENT })

/**
 * Opens the target's pool and namespace.
 * @throws ToolError if either does not exist
 */
export async function openPool({ rados, target, op }: RbdContext): Promise<Pool> {
  const { pool: name, namespace } = target
  const pool = (await withErrorPrefix(`rbd: error opening pool '${name}'`, rados.openPool(name, op))).with({
    namespace
  })
  if (namespace === '') return pool
  try {
    await pool.stat('rbd_directory', op)
  } catch (error) {
    if (isMissing(error)) throw notFoundError(`rbd: namespace '${namespace}' does not exist.`)
    throw error
  }
  return pool
}

export const isMissing = (error: unknown): boolean => isErrno(error, 'ENOENT')

/**
 * Opens the HEAD of the target image, by name or by `--image-id`.
 * @throws ToolError
 */
export async function openHead(context: RbdContext): Promise<Image> {
  const { rbd, target, flags, op } = context
  const { pool, namespace, image: name = '' } = target
  await openPool(context)
  const { imageId: id } = flags
  const what = id === undefined ? `image ${name}` : `image with id ${id}`
  const spec = id === undefined ? { pool, namespace, name } : { pool, namespace, id }
  return withRbdErrorPrefix(`rbd: error opening ${what}`, rbd.open(spec, op))
}

/** Returns whether an error reports an invalid argument, for which librbd returns EINVAL. */
const isInvalidArgument = (error: unknown): boolean =>
  ['ERR_INVALID_ARG_VALUE', 'ERR_OUT_OF_RANGE'].includes((error as { readonly code?: string }).code ?? '')

/**
 * Awaits an RBD call, and rethrows any error with a message formatted like those of `rbd`. An invalid argument is
 * reported as EINVAL. For ENOTSUP, the underlying reason is appended, because the errno alone is not informative.
 */
export async function withRbdErrorPrefix<T>(what: string, work: Promise<T>): Promise<T> {
  try {
    return await withErrorPrefix(what, work)
  } catch (error) {
    if (isInvalidArgument(error)) {
      throw new ToolError(`${what}: (${Errno.EINVAL}) ${errnoText(Errno.EINVAL)}`, {
        cause: error,
        exitCode: Errno.EINVAL
      })
    }
    const { cause } = error as { readonly cause?: { readonly code?: string; readonly message: string } }
    if (cause?.code !== 'ENOTSUP') throw error
    const { message, exitCode } = error as ToolError
    throw new ToolError(`${message}: ${cause.message.replace(/^ENOTSUP: /, '')}`, { cause, exitCode })
  }
}

/**
 * Opens the target image, at its snapshot if the spec has `@SNAP`.
 * @throws ToolError
 */
export async function openImage(context: RbdContext): Promise<Image> {
  const image = await openHead(context)
  return snapshotOf(image, context.target.snap, 'error setting snapshot context: (2) No such file or directory')
}

/**
 * Returns a view of an image at a snapshot, or the image itself if `snap` is undefined.
 * @throws ToolError with `notFoundMessage` if the snapshot does not exist
 */
export function snapshotOf(image: Image, snap: string | undefined, notFoundMessage: string): Image {
  if (snap === undefined) return image
  if (!image.snapshots.some(({ name }) => name === snap)) throw notFoundError(notFoundMessage)
  return image.at(snap)
}

/** Awaits a command, and on failure appends the summary line that `rbd` prints last, such as `rbd: du failed`. */
export function withSummaryLine<T>(line: string, work: Promise<T>): Promise<T> {
  const ended = work.catch((error: unknown) => {
    if (!(error instanceof ToolError)) throw error
    const { exitCode, message } = error
    const last = `${line}: (${exitCode}) ${errnoText(exitCode)}`
    throw new ToolError(`${message}\n${last}`, { cause: error, exitCode })
  })
  return withErrorPrefix(line, ended)
}

/** Prints a command's result as JSON with `--format json`, and as text otherwise. */
export async function printResult({ flags, io }: RbdContext, json: () => unknown, text: () => string): Promise<void> {
  if (flags.format !== 'json') return print(io, text())
  await print(io, `${stringifyJson(json(), flags.prettyFormat === true ? 4 : 0)}\n`)
}
