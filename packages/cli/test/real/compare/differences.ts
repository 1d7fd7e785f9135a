import type { Release } from '@cephwire/tools/ceph'

/** Documented difference between cephwire and `ceph`. */
export interface Difference {
  /** Exact text of the entry in cephwire's REFERENCE.md. */
  readonly text: string
  /** Releases whose `ceph` differs in this way. Default: all. */
  readonly releases?: readonly Release[]
}

/** Known differences from `ceph`. The tests fail if an entry no longer differs or is missing from REFERENCE.md. */
export const differences = {
  session: {
    text: 'Errors are one line that says where to look: the file and line, the address, the entity. `ceph` writes a log and an errno.'
  },
  file: { text: 'Errors about files of `-i` and `-o` have no words of Python.' },
  usage: { text: 'Usage, version and errors about flags start with `cephwire`.' },
  choices: {
    text: 'Advice about wrong words is that of Reef and later, with every release. It includes arguments with choices.',
    releases: ['pacific']
  },
  key: { text: 'A key on the command line causes a warning, since other users can see it.' },
  keyfile: { text: 'A keyfile that cannot be read is an error. `ceph` looks for a keyring then.' },
  fsid: { text: 'Monitors of another cluster than `fsid` names are refused.' },
  lines: {
    text: '`-f`, `-s` and `--format` in a line of the prompt or of stdin count for that line, and other flags such as `-n` and `-o` are errors there; `ceph` ignores them all.'
  },
  traceback: { text: 'Wrong words together with `-o` are reported as usual; `ceph` ends with a traceback.' }
} as const satisfies Readonly<Record<string, Difference>>
export type DifferenceName = keyof typeof differences
