/** Like `Partial<T>`, but a member may also be `undefined`, which counts as omitted. */
export type Optional<T> = { readonly [Name in keyof T]?: T[Name] | undefined }

/** The reverse of `Optional<T>`: options whose defaults have been filled in. */
export type Complete<T> = { readonly [Name in keyof T]-?: Exclude<T[Name], undefined> }
