import { fields, list, text } from '@cephwire/observe/json'
import { commandToJson } from '@cephwire/commands/internal/cli'
import type { CommandObject } from '@cephwire/commands/internal/cli'
import type { MonClient } from '@cephwire/mon-client'

/**
 * Ceph config option types whose values can never be a password or key, so the MCP server does not redact them. Mgr
 * module options use the same type names. See Option::type_to_c_type_str() in src/common/options.h.
 */
const nonSecretTypes: ReadonlySet<string> = new Set([
  'uint',
  'int',
  'float',
  'bool',
  'size',
  'secs',
  'millisecs',
  'addr',
  'addrvec',
  'uuid'
])

const REDACTED = '(redacted: may contain a secret)'

/**
 * Runs `config dump`, `config get` or `config show`, and returns the output with possible secrets redacted.
 * @throws any error of `client.command()`
 */
export async function settings(
  client: Pick<MonClient, 'command'>,
  command: CommandObject,
  signal: AbortSignal
): Promise<string> {
  const isNonSecret = async (option: string): Promise<boolean> => {
    const help = new Map([
      ['prefix', 'config help'],
      ['key', option],
      ['format', 'json']
    ])
    try {
      const reply = (await client.command(commandToJson(help), { signal })).json()
      return nonSecretTypes.has(text(fields(reply)['type']))
    } catch {
      signal.throwIfAborted()
      return false
    }
  }
  const key = command.get('key')
  if (typeof key === 'string') {
    if (!(await isNonSecret(key))) return `${key} = ${REDACTED}`
    return `${key} = ${(await client.command(commandToJson(command), { signal })).text().trim()}`
  }
  const json = (await client.command(commandToJson(new Map([...command, ['format', 'json']])), { signal })).json()
  const entries = Array.isArray(json)
    ? list(json).map(fields)
    : Object.entries(fields(json)).map(([name, entry]): Readonly<Record<string, unknown>> => ({
        ...fields(entry),
        name
      }))
  const names = [...new Set(entries.map(({ name }) => text(name)))]
  const shown = new Set(await Promise.all(names.map(async name => ((await isNonSecret(name)) ? name : ''))))
  return entries
    .map(({ section, mask, name, value }) => {
      const scope = [section, mask].map(text).filter(part => part !== '')
      return `${[...scope, text(name)].join(' ')} = ${shown.has(text(name)) ? String(value) : REDACTED}`
    })
    .join('\n')
}
