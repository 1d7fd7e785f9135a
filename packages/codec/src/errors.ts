import { redactKeys } from './redact.js'
import type { ErrnoName } from './errno.js'

/** The errno's name where the cluster returned an errno, as in Node's system errors; otherwise `ERR_CEPH_…`. */
export type CephErrorCode = ErrnoName | `ERR_CEPH_${string}`

/** Facts shared by every error of these packages. */
export interface CephErrorOptions {
  /** What led to this error. */
  readonly cause?: unknown
}

/**
 * The root of all errors that these packages throw.
 *
 * Branch on `code`, or on the class; test with {@link CephError.isCephError} where two copies of this package may be
 * installed side by side, since `instanceof` fails across copies.
 */
export abstract class CephError extends Error {
  /** Stable identifier of the error, such as `ENOENT` or `ERR_CEPH_CODEC_TRUNCATED`. */
  abstract readonly code: CephErrorCode
  /** Marks errors of this family across copies of the package. */
  readonly cephError = true as const

  constructor(message: string, options: CephErrorOptions = {}) {
    // Messages quote the caller's input, which may be a key in the wrong place.
    super(redactKeys(message), options.cause === undefined ? undefined : { cause: options.cause })
    this.name = new.target.name
  }

  /**
   * Hides fields that are undefined from Node, which prints the fields of an error that nobody has caught. Constructors
   * call it after they have set their fields.
   */
  protected hideUnset(): void {
    for (const [name, value] of Object.entries(this)) {
      if (value === undefined) Object.defineProperty(this, name, { enumerable: false })
    }
  }

  /** Whether `value` is an error of this family, from whichever copy of the package. */
  static isCephError(value: unknown): value is CephError {
    return isError(value) && (value as { cephError?: unknown }).cephError === true
  }
}

/**
 * Whether a value is an error, from whichever realm. `instanceof Error` is false for the errors of Node where a program has
 * globals of its own, as under Jest.
 */
export function isError(value: unknown): value is Error {
  return typeof (value as { message?: unknown } | null | undefined)?.message === 'string'
}

/** Where in the input a decoder stood. */
export interface CodecErrorPlace {
  /** Bytes from the start of the buffer that the outermost Reader was given. */
  readonly offset?: number
  /** Names of the fields and indexes of the elements around the place, outermost first. */
  readonly path?: readonly string[]
  /** What led to this error. */
  readonly cause?: unknown
}

function placeText({
  offset,
  path
}: {
  readonly offset?: number | undefined
  readonly path?: readonly string[]
}): string {
  const at = offset === undefined ? '' : ` at offset ${offset}`
  return path === undefined || path.length === 0 ? at : `${at} (${pathText(path)})`
}

/** `['mons', '[2]', 'addrs']` → `mons[2].addrs` */
function pathText(path: readonly string[]): string {
  return path.reduce((text, part) => (text === '' || part.startsWith('[') ? text + part : `${text}.${part}`), '')
}

/** Bytes that are not an encoding of what was asked for, or a value that has no encoding. */
export class CodecError extends CephError {
  override readonly code: `ERR_CEPH_${string}` = 'ERR_CEPH_CODEC'
  /** Bytes from the start of the buffer; undefined for errors of encoding. */
  readonly offset: number | undefined
  /** Fields and elements around the place, outermost first. */
  readonly path: readonly string[]

  constructor(message: string, place: CodecErrorPlace = {}) {
    super(message + placeText(place), place)
    this.offset = place.offset
    this.path = place.path ?? []
    this.hideUnset()
  }
}

/**
 * What an encoder has thrown, as a {@link CodecError}: engines throw a TypeError at values of a wrong type.
 *
 * @param part the field or element that was encoded, which comes in front of the path
 */
export function encodingError(error: unknown, part?: string): unknown {
  const around = part === undefined ? [] : [part]
  if (isError(error) && error.name === 'TypeError') return new CodecError(error.message, { path: around, cause: error })
  if (!(error instanceof CodecError) || part === undefined) return error
  const message = error.message.slice(0, error.message.length - placeText(error).length)
  return new CodecError(message, { path: [...around, ...error.path], cause: error.cause })
}

/** The input ended, or a declared length or count asks for more than the input holds. */
export class TruncatedError extends CodecError {
  override readonly code = 'ERR_CEPH_CODEC_TRUNCATED'
}

/** Bytes were left over behind the value. */
export class TrailingBytesError extends CodecError {
  override readonly code = 'ERR_CEPH_CODEC_TRAILING_BYTES'
}

/** The encoder says that a decoder of our version may not read this struct (struct_compat). */
export class IncompatibleVersionError extends CodecError {
  override readonly code = 'ERR_CEPH_CODEC_INCOMPATIBLE_VERSION'
  /** struct_v of the input. */
  readonly structV: number
  /** struct_compat of the input: the oldest decoder that may read it. */
  readonly structCompat: number
  /** The newest struct_v that this decoder knows. */
  readonly supported: number

  constructor(structV: number, structCompat: number, supported: number, place: CodecErrorPlace = {}) {
    super(
      `Encoding too new: struct_v ${structV} needs a decoder of version ${structCompat}, this one knows ${supported}`,
      place
    )
    this.structV = structV
    this.structCompat = structCompat
    this.supported = supported
  }
}

/** A count, length or nesting beyond what this side is willing to take (docs/limits.md). */
export class LimitError extends CodecError {
  override readonly code = 'ERR_CEPH_CODEC_LIMIT'
}
