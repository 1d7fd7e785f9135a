import { MonCommandError } from '@cephwire/mon-client'
import type { CommandOptions, MonClient } from '@cephwire/mon-client'

/**
 * Waits for a reply that only a monitor of the quorum gives. A monitor without a quorum still opens sessions, and
 * answers `health` and `status` from its old state.
 *
 * A key that may not read the monmap cannot find out, and the call then resolves. This is why it sends a command:
 * `getVersion()` would time out for such a key.
 * @throws MonTimeoutError; MonClientClosedError; the signal's reason
 */
export async function waitForQuorum(client: Pick<MonClient, 'command'>, options: CommandOptions): Promise<void> {
  try {
    await client.command({ prefix: 'mon stat' }, options)
  } catch (error) {
    if (!(error instanceof MonCommandError)) throw error
  }
}
