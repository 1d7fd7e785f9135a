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
      `Put them outside, as in since(2, ${outer}(…))`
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
    `${name} ends with rest or a union(), which can take all remaining bytes. ` +
      'It must come last, or be inside a type with a length: nested(), versioned() or struct()'
  )
}

/**
 * Validates the fields of a struct declaration.
 *
 * @throws TypeError if a field name is an integer, a field is not a {@link WireType}, or a field follows `rest`.
 */
export function checkFields(fields: Readonly<Record<string, object>>): void {
  let previous: string | undefined
  for (const key in fields) {
    // JavaScript enumerates integer keys first, which would change the wire order.
    if (/^\d+$/.test(key)) throw new TypeError(`The field name "${key}" must not be an integer`)
    checkWireType(`The field "${key}"`, fields[key])
    if (previous !== undefined) checkBounded(`The field "${previous}"`, fields[previous]!)
    previous = key
  }
}

/**
 * Validates the version numbers in the declaration of a versioned struct.
 *
 * @throws TypeError if `v` or `compat` is missing.
 * @throws RangeError if `compat` is greater than `v`.
 */
export function checkHead(head: unknown): void {
  const { v, compat } = (head ?? {}) as { readonly v?: unknown; readonly compat?: unknown }
  if (typeof v !== 'number' || (typeof compat !== 'number' && typeof compat !== 'function')) {
    throw new TypeError('The first argument must be { v, compat }, as in ENCODE_START(v, compat, bl)')
  }
  if (typeof compat === 'number' && compat > v) throw new RangeError(`compat ${compat} is greater than v ${v}`)
}
