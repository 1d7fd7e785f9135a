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

/**
 * Validates the fields of a struct declaration.
 *
 * @throws TypeError if a field name is an integer, or a field is not a {@link WireType}.
 */
export function checkFields(fields: Readonly<Record<string, unknown>>): void {
  for (const key in fields) {
    // JavaScript enumerates integer keys first, which would change the wire order.
    if (/^\d+$/.test(key)) throw new TypeError(`The field name "${key}" must not be an integer`)
    checkWireType(`The field "${key}"`, fields[key])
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
