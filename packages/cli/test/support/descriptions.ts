import { readFileSync } from 'node:fs'
import { gunzipSync } from 'node:zlib'

/** Returns the recorded `get_command_descriptions` output of a release, from a cluster without manager modules. */
export function descriptionsText(release: string): string {
  const file = new URL(`../../../commands/test/fixtures/descriptions-${release}.json.gz`, import.meta.url)
  return gunzipSync(readFileSync(file)).toString()
}
