import { MonCommandError, connect, custom } from '@cephwire/mon-client'
import { messageOf } from '../errors.js'
import { fields, list } from '@cephwire/observe/json'
import { cut } from '../terminal/escape.js'
import { failed, ok, quoted, shellWord, skipped, warning } from './check.js'
import type { MonClient, MonClientOptions } from '@cephwire/mon-client'
import type { Check } from './check.js'
import type { EstablishedSession } from './encryption.js'

/** An answer of the cluster. It is `denied` if the caps do not allow the question. */
export type Answer = { readonly value: unknown } | { readonly denied: true } | { readonly failure: string }

const questions = {
  quorumStatus: { prefix: 'quorum_status' },
  health: { prefix: 'health', detail: 'detail' },
  timeSync: { prefix: 'time-sync-status' },
  versions: { prefix: 'versions' },
  mgrStat: { prefix: 'mgr stat' },
  osdStat: { prefix: 'osd stat' },
  commands: { prefix: 'get_command_descriptions' }
} as const

/** `entity` is the answer to `auth get`, which contains the key. */
export type Answers = Readonly<Record<keyof typeof questions | 'entity', Answer>>

/**
 * Asks the cluster all questions at the same time.
 *
 * @param timeout milliseconds for all of them
 * @returns a failure if there is no session
 * @throws the signal's reason
 */
export async function askCluster(
  options: MonClientOptions,
  entity: string,
  timeout: number,
  signal: AbortSignal
): Promise<
  { readonly answers: Answers; readonly session: EstablishedSession | undefined } | { readonly failure: string }
> {
  const started = performance.now()
  let client: MonClient
  try {
    client = await connect({ ...options, connectTimeout: timeout, signal })
  } catch (error) {
    signal.throwIfAborted()
    return { failure: messageOf(error) }
  }
  try {
    const session = client.session
    const left = Math.max(1, timeout - (performance.now() - started))
    const all = Object.entries({ ...questions, entity: { prefix: 'auth get', entity } })
    const answers = await Promise.all(
      all.map(async ([name, command]) => [name, await ask(client, command, left)] as const)
    )
    signal.throwIfAborted()
    return {
      answers: Object.fromEntries(answers) as Answers,
      session: session && { ...session, config: client.config }
    }
  } finally {
    await client.destroy()
  }
}

async function ask(client: MonClient, command: { readonly prefix: string }, timeout: number): Promise<Answer> {
  try {
    const reply = await client.command(custom({ ...command, format: 'json' }), { timeout })
    return { value: reply.json() }
  } catch (error) {
    if (error instanceof MonCommandError && error.code === 'EACCES') return { denied: true }
    return { failure: messageOf(error) }
  }
}

/** Checks whether the entity has the caps to look at the cluster. */
export function examineCaps({ quorumStatus, entity: auth }: Answers, entity: string): Check {
  if ('denied' in quorumStatus) {
    return failed('caps', {
      problem: 'mon-caps',
      seen: `${entity} can log in, but may not read the state of the cluster`,
      meaning: 'Its caps for mon do not allow reading: "ceph -s" needs mon \'allow r\'.',
      advice: [
        'Look at its caps and add what is missing (name all of them: this replaces the old ones):',
        `  ceph auth get ${shellWord(entity)}`,
        `  ceph auth caps ${shellWord(entity)} mon 'allow r' mgr 'allow r' …`
      ]
    })
  }
  if ('failure' in quorumStatus) return skipped('caps', quorumStatus.failure)
  // The key is beside the caps, and must not be printed.
  const caps = 'value' in auth ? Object.entries(fields(fields(list(auth.value)[0])['caps'])) : []
  if (caps.length === 0) return ok('caps', `${entity} may read; it may not see its own caps`)
  const text = cut(caps.map(([service, cap]) => `${service} '${String(cap)}'`).join(', '), 512)
  if (caps.some(([service]) => service === 'mgr')) return ok('caps', text)
  const again = caps.map(([service, cap]) => `${shellWord(service)} ${quoted(String(cap))}`).join(' ')
  return warning('caps', {
    problem: 'no-mgr-caps',
    seen: `${entity} has ${text}`,
    meaning: 'Commands of the manager, such as "ceph pg stat" and "ceph osd df", are refused.',
    advice: ['To allow them, add caps for mgr:', `  ceph auth caps ${shellWord(entity)} ${again} mgr 'allow r'`]
  })
}
