import { readFileSync } from 'node:fs'
import { fromHex } from '@cephwire/codec'

/** Frame test vectors by name. They were written from the protocol spec, independently of the encoder under test. */
const rows: ReadonlyMap<string, Uint8Array> = new Map(
  readFileSync(new URL('../vectors/frames.tsv', import.meta.url), 'utf8')
    .split('\n')
    .filter(line => line !== '' && !line.startsWith('#'))
    .map(line => {
      const [id, hex] = line.split('\t')
      return [id!, fromHex(hex!)]
    })
)

export function vector(id: string): Uint8Array {
  const bytes = rows.get(id)
  if (bytes === undefined) throw new Error(`Unknown test vector ${id}`)
  return bytes
}
