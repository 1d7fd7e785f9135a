import { daemons } from './daemons.js'
import { files } from './files.js'
import { lines } from './lines.js'
import { manager, managerAlone, managerForImages, removal } from './manager.js'
import { mistakes } from './mistakes.js'
import { reads } from './reads.js'
import { refusals } from './refusals.js'
import { sessions } from './sessions.js'
import { writes } from './writes.js'
import type { Release } from '@cephwire/testing/ceph'
import type { Command, Group } from '../command.js'

export const groups: readonly Group[] = [
  reads,
  manager,
  managerForImages,
  managerAlone,
  mistakes,
  refusals,
  sessions,
  daemons,
  lines,
  ...writes,
  files,
  removal
]

/** Returns the commands of a group that exist in a release. */
export function commandsOf({ commands }: Group, release: Release): readonly Command[] {
  return commands
    .map((entry): Command => (typeof entry === 'string' ? { words: entry } : entry))
    .filter(({ releases }) => releases?.includes(release) ?? true)
}
