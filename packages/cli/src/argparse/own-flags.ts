import { parseArgs } from 'node:util'
import { containsKey } from '@cephwire/codec'
import { UsageError, messageOf } from '../errors.js'

/** What follows a flag: nothing, any text, or one of some words. */
export type Takes = 'nothing' | 'text' | readonly string[]

const plainOrJson = ['plain', 'json'] as const

/** Flags that only one command has. `--format` is also `-f`. */
export const ownFlags = {
  decode: { list: 'nothing', check: 'nothing', explain: 'nothing', pcap: 'text', format: plainOrJson },
  osdmap: { format: plainOrJson },
  serve: { listen: 'text', port: 'text', hosts: 'text' },
  'test-monitor': {
    monitors: 'text',
    osds: 'text',
    empty: 'nothing',
    dir: 'text',
    listen: 'text',
    port: 'text',
    auth: ['cephx', 'none'],
    'key-type': ['aes', 'aes256k']
  },
  watch: { count: 'text' }
} as const satisfies Readonly<Record<string, Readonly<Record<string, Takes>>>>

type OwnFlags = typeof ownFlags
type ValueOf<T> = T extends readonly (infer Word)[] ? Word : T extends 'text' ? string : true

/** What was given to one of these commands. */
interface OwnArguments<Command extends keyof OwnFlags> {
  readonly values: { readonly [Name in keyof OwnFlags[Command]]?: ValueOf<OwnFlags[Command][Name]> }
  readonly words: readonly string[]
}

/** @throws UsageError */
export function parseOwnFlags<Command extends keyof OwnFlags>(
  command: Command,
  args: readonly string[]
): OwnArguments<Command> {
  const flags: Readonly<Record<string, Takes>> = ownFlags[command]
  const options = Object.entries(flags).map(([name, takes]) => {
    const type = takes === 'nothing' ? ('boolean' as const) : ('string' as const)
    return [name, name === 'format' ? { type, short: 'f' } : { type }] as const
  })
  try {
    const { values, positionals, tokens } = parseArgs({
      args: [...args],
      options: Object.fromEntries(options),
      allowPositionals: true,
      tokens: true
    })
    // As with `ceph`, the last --format wins.
    const names = tokens.flatMap(token => (token.kind === 'option' && token.name !== 'format' ? [token.name] : []))
    const repeated = names.find((name, i) => names.indexOf(name) < i)
    if (repeated !== undefined) throw new UsageError(`--${repeated} cannot be given more than once`)
    for (const [name, value] of Object.entries(values)) {
      if (containsKey(String(value))) throw new UsageError(`--${name} does not take a key`)
      const takes = flags[name]!
      if (typeof takes === 'string' || takes.includes(String(value))) continue
      throw new UsageError(`--${name} takes ${takes.join(' or ')}`)
    }
    return { values: values as OwnArguments<Command>['values'], words: positionals }
  } catch (cause) {
    throw new UsageError(`${command}: ${messageOf(cause)}`, { cause })
  }
}
