/** `Given` if the command object `C` has the argument `Name`, `Omitted` if it has not, and either if its type does not say. */
export type IfGiven<C, Name, Given, Omitted> = unknown extends C
  ? Given | Omitted
  : (Name extends keyof C ? C[Name] : undefined) extends infer Value
    ? Value extends undefined | false
      ? Omitted
      : Given
    : never

/** `Result` if the command object `C` asks for JSON, otherwise `unknown`. */
export type IfJson<C, Result> = C extends { readonly format: 'json' | 'json-pretty' } ? Result : unknown
