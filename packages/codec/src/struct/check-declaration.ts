/*
  Validation of struct declarations. In plain JavaScript, a mistake would otherwise surface only during decoding, or never.
*/

/**
 * Validates that an argument of a struct declaration is a field type, such as `u32` or `list(string)`.
 *
 * @param name Name of the argument or field in the error message.
 * @throws TypeError if `type` is not a {@link WireType}.
 */
export function checkWireType(name: string, type: unknown): void {
  const { decode, json } = (type ?? {}) as { readonly decode?: unknown; readonly json?: unknown }
  if (typeof decode !== 'function') throw new TypeError(`${name} must be a wire type, such as u32 or list(string)`)
  if (typeof json !== 'function') throw new TypeError(`${name} is a Codec, not a wire type. Add json, min and zero`)
}

/** Properties of a wire type that restrict where it can be used. */
export interface Traits {
  /** Whether the decoder may take all remaining bytes, as that of `rest` does. */
  readonly readsRest?: boolean | undefined
  /** Whether undefined stands for an absent value, as with `optional()`. */
  readonly isOptional?: boolean | undefined
  /** Whether the decoder supplies a default if no bytes remain, as that of `trailing()` does. */
  readonly isTrailing?: boolean | undefined
}

/**
 * Validates a wire type that another one contains. Only a struct knows its version, so `since()` and the other
 * modifiers of a field would have no effect there.
 *
 * @param outer Name of the function that declares the outer type, such as `list`.
 * @throws TypeError if `type` is not a {@link WireType}, or has a modifier.
 */
export function checkInner(outer: string, type: unknown, name = `The argument of ${outer}()`): void {
  checkWireType(name, type)
  if ((type as { readonly rule?: unknown }).rule === undefined) return
  throw new TypeError(
    `${name} cannot come from since(), onlySince(), before(), named() or unused(), which apply to a whole field. ` +
      `Put them outside, as in since(2, ${outer}(…)) or before(2, ${outer}(…), ${outer}(…))`
  )
}

/**
 * Validates a wire type that more bytes follow.
 *
 * @throws TypeError if its decoder could take those bytes.
 */
export function checkBounded(name: string, type: { readonly traits?: Traits | undefined }): void {
  if (type.traits?.readsRest !== true) return
  throw new TypeError(
    `${name} ends with rest, which takes all remaining bytes. ` +
      'It must come last, or be inside a type with a length: nested(), versioned() or struct()'
  )
}

/** Validates the length of an `array()` or of `fixedBytes()`. */
export function checkLength(outer: string, length: number): void {
  if (Number.isInteger(length) && length >= 0) return
  throw new RangeError(`The length of ${outer}() must be a number that is a non-negative integer`)
}

/**
 * Validates the fields of a struct declaration.
 *
 * @throws TypeError if a field name is an integer, a field is not a {@link WireType}, a field follows `rest`, or
 *   `sameAs()` names no preceding field.
 */
export function checkFields(fields: Readonly<Record<string, object>>): void {
  const keys = Object.keys(fields)
  let previous: string | undefined
  for (const key of keys) {
    // JavaScript enumerates integer keys first, which would change the wire order.
    if (/^\d+$/.test(key)) throw new TypeError(`The field name "${key}" must not be an integer`)
    checkWireType(`The field "${key}"`, fields[key])
    if (previous !== undefined) checkBounded(`The field "${previous}"`, fields[previous]!)
    const { sameAs } = (fields[key] as { readonly rule?: { readonly sameAs?: string } }).rule ?? {}
    if (sameAs !== undefined && !keys.slice(0, keys.indexOf(key)).includes(sameAs)) {
      throw new TypeError(`The field "${key}" has sameAs('${sameAs}'), but no preceding field has that name`)
    }
    previous = key
  }
}

/** @throws TypeError if an object of a declaration has a key that is not one of `known`, since it would have no effect */
export function checkKeys(name: string, object: object | undefined, known: readonly string[]): void {
  const unknown = Object.keys(object ?? {}).find(key => !known.includes(key))
  if (unknown !== undefined) throw new TypeError(`Unknown ${name} "${unknown}", expected one of ${known.join(', ')}`)
}

const HEAD_KEYS = ['v', 'compat', 'compatV', 'lenV', 'wide', 'oldest', 'oldestRelease', 'vFor', 'irregular']

/**
 * Validates the version numbers in the declaration of a versioned struct.
 *
 * @throws TypeError if `v` or `compat` is missing, or an option is unknown.
 * @throws RangeError if `compat` is greater than `v`.
 */
export function checkHead(head: unknown): void {
  const { v, compat } = (head ?? {}) as { readonly v?: unknown; readonly compat?: unknown }
  if (typeof v !== 'number' || (typeof compat !== 'number' && typeof compat !== 'function')) {
    throw new TypeError('The first argument must be { v, compat }, as in ENCODE_START(v, compat, bl)')
  }
  checkKeys('option', head as object, HEAD_KEYS)
  if (typeof compat === 'number' && compat > v) throw new RangeError(`compat ${compat} is greater than v ${v}`)
}
