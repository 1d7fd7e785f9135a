import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'
import { parseDescriptions } from '@cephwire/commands/argparse'
import type { CommandDescription } from '@cephwire/commands/argparse'

/** Returns the recorded `get_command_descriptions` output of a release, for a manager without modules. */
export function descriptionsText(release: string): string {
  const file = new URL(`../fixtures/descriptions-${release}.json.gz`, import.meta.url)
  return gunzipSync(readFileSync(file)).toString()
}

/** Returns the parsed command descriptions of a release. */
export function descriptionsOf(release: string): readonly CommandDescription[] {
  return parseDescriptions(descriptionsText(release))
}
