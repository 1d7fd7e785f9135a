import type { Group } from '../command.ts'

const typed = (text: string): { readonly words: readonly string[]; readonly stdin: Uint8Array } => ({
  words: [],
  stdin: Buffer.from(text)
})

/** Commands read from stdin in interactive mode, one per line. */
export const lines: Group = {
  title: 'interactive mode',
  repeatable: true,
  commands: [
    typed(''),
    typed('fsid\n'),
    typed('fsid'),
    { ...typed('osd pool get nopool size\n\nfsid\n'), differs: { failedLine: ['exitCode'] } },
    { ...typed('nonsense\n'), differs: { choices: ['advice'], failedLine: ['exitCode'] } },
    { ...typed('config-key get "no key"\nfsid\n'), differs: { failedLine: ['exitCode'] } },
    { ...typed('tell mon.a version\n'), differs: { failedLine: ['exitCode'] } },
    { words: ['-f', 'json'], stdin: Buffer.from('fsid\nosd ls -f plain'), differs: { lines: ['stdout'] } }
  ]
}
