/*
  Validation of the first argument of `codec.encode()` and `codec.decode()`, which a caller may mistake for `encode(value)`
  and `decode(bytes)`.

  Structs, containers and Ceph's types check it. Primitive types such as `u32` do not: a check per field costs about 7 % of
  the time of encoding or decoding a struct.
*/

function refuse(message: string): never {
  throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' })
}

/** Returns its argument. @throws TypeError unless it is a Writer */
export function checkWriter<W extends { readonly finish: unknown }>(w: W): W {
  if (typeof (w as W | undefined)?.finish === 'function') return w
  return refuse('codec.encode() takes a Writer. To get bytes, call encode(codec, value) of @cephwire/codec')
}

/** Returns its argument. @throws TypeError unless it is a Reader */
export function checkReader<R extends { readonly versioned: unknown }>(r: R): R {
  if (typeof (r as R | undefined)?.versioned === 'function') return r
  return refuse('codec.decode() takes a Reader. For bytes, call decode(codec, bytes) of @cephwire/codec')
}
