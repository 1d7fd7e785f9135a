import type { Release } from '@cephwire/tools/ceph'

/** A difference between the two programs. */
export interface Difference {
  /** As the list in cephwire's REFERENCE.md says it. */
  readonly says: string
  /** The releases whose `ceph` it is that differs. Default: all. */
  readonly releases?: readonly Release[]
}

/**
 * Where this program does not do what `ceph` does. Tests fail when one of them is no difference any more, and when the
 * REFERENCE.md does not have it.
 */
export const differences = {
  session: {
    says: 'Errors are one line that says where to look: the file and line, the address, the entity. `ceph` writes a log and an errno.'
  },
  file: { says: 'Errors about files of `-i` and `-o` have no words of Python.' },
  usage: { says: 'Usage, version and errors about flags start with `cephwire`.' },
  choices: {
    says: 'Advice about wrong words is that of Reef and later, with every release. It includes arguments with choices.',
    releases: ['pacific']
  },
  key: { says: 'A key on the command line causes a warning, since other users can see it.' },
  keyfile: { says: 'A keyfile that cannot be read is an error. `ceph` looks for a keyring then.' },
  fsid: { says: 'Monitors of another cluster than `fsid` names are refused.' },
  lines: {
    says: '`-f`, `-s` and `--format` in a line of the prompt or of stdin count for that line, and other flags such as `-n` and `-o` are errors there; `ceph` ignores them all.'
  },
  traceback: { says: 'Wrong words together with `-o` are reported as usual; `ceph` ends with a traceback.' }
} as const satisfies Readonly<Record<string, Difference>>
export type DifferenceName = keyof typeof differences
