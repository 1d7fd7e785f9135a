import { MonCommandError } from '@cephwire/mon-client'
import type { CommandOptions, MonClient } from '@cephwire/mon-client'

/**
 * Waits for a reply that only a monitor of the quorum gives. A monitor without a quorum still opens sessions, and
 * answers `health` and `status` from its old state.
 *
 * If the key may not read the monmap, any monitor refuses the command, and the call resolves without knowing of a quorum.
 * `getVersion()` is not used because such a key would get no reply at all, which looks like a lost quorum.
 * @throws MonTimeoutError; MonClientClosedError; the signal's reason
 */
export async function waitForQuorum(client: Pick<MonClient, 'command'>, options: CommandOptions): Promise<void> {
  try {
    await client.command({ prefix: 'mon stat' }, options)
  } catch (error) {
    if (!(error instanceof MonCommandError)) throw error
  }
}
