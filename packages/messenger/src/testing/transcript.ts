/*
  Text format of a recorded session

    # comment
    name: value                header fields, up to the first empty line
                               …
    > label                    from the client; `<` from the server
      hex digits               any number of lines
*/
import { CodecError, fromHex, toHex } from '@cephwire/codec'

/** The wire bytes of one frame or banner. Entries are ordered by the time at which they were complete. */
export interface TranscriptEntry {
  readonly from: 'client' | 'server'
  /** Human-readable description of the entry. */
  readonly label: string
  readonly bytes: Uint8Array
}

/** A byte-exact recording of a session between a client and a server. */
export interface Transcript {
  readonly comments: readonly string[]
  readonly header: Readonly<Record<string, string>>
  readonly entries: readonly TranscriptEntry[]
}

const HEX_LINE_BYTES = 48

/** Formats a transcript as text, with the bytes in hex. */
export function formatTranscript({ comments, header, entries }: Transcript): string {
  const lines = comments.map(comment => `# ${comment}`)
  for (const [name, value] of Object.entries(header)) lines.push(`${name}: ${value}`)
  for (const { from, label, bytes } of entries) {
    lines.push('', `${from === 'client' ? '>' : '<'} ${label}`)
    for (let at = 0; at < bytes.length; at += HEX_LINE_BYTES) {
      lines.push(`  ${toHex(bytes.subarray(at, at + HEX_LINE_BYTES))}`)
    }
  }
  return `${lines.join('\n')}\n`
}

/**
 * Parses the text format that {@link formatTranscript} produces.
 *
 * @throws CodecError with the line number if a line is invalid
 */
export function parseTranscript(text: string): Transcript {
  const comments: string[] = []
  const header: Record<string, string> = {}
  const entries: { from: 'client' | 'server'; label: string; hex: string }[] = []
  for (const [i, line] of text.split('\n').entries()) {
    const entry = /^([<>]) (.*)$/.exec(line)
    const field = /^([\w-]+): (.*)$/.exec(line)
    if (line.startsWith('# ')) comments.push(line.slice(2))
    else if (entry !== null) entries.push({ from: entry[1] === '>' ? 'client' : 'server', label: entry[2]!, hex: '' })
    else if (field !== null && entries.length === 0) header[field[1]!] = field[2]!
    else if (line.startsWith('  ') && entries.length > 0) entries.at(-1)!.hex += line
    else if (line !== '') throw new CodecError(`Line ${i + 1} is not a valid transcript line`)
  }
  return { comments, header, entries: entries.map(({ from, label, hex }) => ({ from, label, bytes: fromHex(hex) })) }
}
