import { nearName } from '@cephwire/internal'
import { ExitCode } from '../errors.js'
import { tell } from '../io.js'
import { ownCommandNames } from '../own-commands.js'
import type { Io } from '../io.js'

/**
 * Suggests a command of this program if a word is one typo away from its name. No command of Ceph is that close, so the
 * suggestion needs no connection.
 *
 * @returns the exit code, or undefined if the word is no such typo
 */
export async function reportTypo(word: string | undefined, io: Io): Promise<number | undefined> {
  const meant = word === undefined || word.startsWith('-') ? undefined : nearName(word, ownCommandNames)
  if (meant === undefined || meant === word) return undefined
  await tell(io, `Unknown command "${word!}". Did you mean "${meant}"?`)
  return ExitCode.InvalidCommand
}
