import { parseToolLine } from '../argparse/tool-line.js'
import { UsageError } from '../errors.js'
import type { ToolFlags, ToolLine } from '../argparse/tool-line.js'

/** Flag grammar of `rbd`, from src/tools/rbd/ArgumentTypes.cc. */
export const rbdTool = {
  name: 'rbd',
  valueFlags: {
    pool: ['-p', '--pool'],
    namespace: ['--namespace'],
    image: ['--image'],
    snap: ['--snap'],
    imageId: ['--image-id'],
    format: ['--format'],
    fromSnap: ['--from-snap'],
    exportFormat: ['--export-format'],
    path: ['--path'],
    size: ['-s', '--size'],
    objectSize: ['--object-size'],
    stripeUnit: ['--stripe-unit'],
    stripeCount: ['--stripe-count'],
    dataPool: ['--data-pool'],
    imageFeature: ['--image-feature'],
    imageFormat: ['--image-format']
  },
  booleanFlags: {
    long: ['-l', '--long'],
    all: ['-a', '--all'],
    exact: ['--exact'],
    wholeObject: ['--whole-object'],
    prettyFormat: ['--pretty-format'],
    noProgress: ['--no-progress'],
    skipQuiesce: ['--skip-quiesce'],
    ignoreQuiesceError: ['--ignore-quiesce-error'],
    help: ['-h', '--help'],
    version: ['-v', '--version']
  },
  choices: { format: ['plain', 'json'], exportFormat: ['1', '2'] },
  unimplemented: {
    commands: [
      'bench',
      'config',
      'copy',
      'cp',
      'deep copy',
      'deep cp',
      'device',
      'encryption format',
      'feature disable',
      'feature enable',
      'flatten',
      'group',
      'image-meta',
      'import',
      'import-diff',
      'journal',
      'lock',
      'map',
      'merge-diff',
      'migration',
      'mirror image',
      'mirror pool',
      'mv',
      'namespace create',
      'namespace remove',
      'namespace rm',
      'object-map',
      'perf image iostat',
      'perf image iotop',
      'persistent-cache',
      'image-cache',
      'pool init',
      'pool stats',
      'remove',
      'rename',
      'rm',
      'showmapped',
      'snap limit',
      'snap purge',
      'snap remove',
      'snap rename',
      'snap revert',
      'snap rm',
      'snap rollback',
      'snap unprotect',
      'sparsify',
      'trash move',
      'trash mv',
      'trash purge',
      'trash remove',
      'trash restore',
      'trash rm',
      'unmap',
      'watch'
    ],
    flags: [
      '--allow-shrink',
      '--descendants',
      '--dest',
      '--dest-namespace',
      '--dest-pool',
      '--encryption-format',
      '--encryption-passphrase-file',
      '--image-shared',
      '--journal-object-size',
      '--journal-pool',
      '--journal-splay-width',
      '--merge-snapshots',
      '--mirror-image-mode',
      '--order',
      '--snap-id',
      '--thick-provision'
    ],
    formats: ['xml']
  },
  needsValue: (flag: string) => `rbd: the required argument for option '${longOf(flag)}' is missing`,
  repeated(name: string, flag: string, previous: string, next: string) {
    if (name === 'imageFeature') return `${previous},${next}`
    throw new UsageError(`rbd: option '${flag}' cannot be specified more than once`)
  },
  unknown: (flag: string) => `rbd: unrecognised option '${flag}'`
} as const

export type RbdFlags = ToolFlags<(typeof rbdTool)['valueFlags'], (typeof rbdTool)['booleanFlags']>
export type RbdLine = ToolLine<RbdFlags>

const longOf = (flag: string): string => (flag === '-p' ? '--pool' : flag)

/**
 * Parses an `rbd` command line.
 * @throws UsageError, or ConfigError for a configuration option without a value
 */
export const parseRbdLine = (argv: readonly string[]): Promise<RbdLine> => parseToolLine(rbdTool, argv)
