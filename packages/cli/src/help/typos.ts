import { nearName } from '@cephwire/internal'
import { ExitCode } from '../errors.js'
import { printStderr } from '../io.js'
import { ownCommandNames } from '../own-commands.js'
import type { Io } from '../io.js'

/**
 * Prints a suggestion if a word is one typo away from a built-in command. No Ceph command is that close, so this needs
 * no connection.
 * @returns the exit code, or undefined if the word is not such a typo
 */
export async function reportTypo(word: string | undefined, io: Io): Promise<number | undefined> {
  const suggestion = word === undefined || word.startsWith('-') ? undefined : nearName(word, ownCommandNames)
  if (suggestion === undefined || suggestion === word) return undefined
  await printStderr(io, `Unknown command "${word!}". Did you mean "${suggestion}"?`)
  return ExitCode.InvalidCommand
}
