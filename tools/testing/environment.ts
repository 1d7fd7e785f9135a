/**
 * Sets environment variables, or removes those that are undefined, and returns a function that restores them.
 *
 * A test must not replace `process.env` itself: newer versions of Node give a child process the original one.
 */
export function setEnvironment(variables: Readonly<Record<string, string | undefined>>): () => void {
  const before = Object.fromEntries(Object.keys(variables).map(name => [name, process.env[name]]))
  for (const [name, value] of Object.entries(variables)) {
    if (value === undefined) Reflect.deleteProperty(process.env, name)
    else process.env[name] = value
  }
  return () => void setEnvironment(before)
}
