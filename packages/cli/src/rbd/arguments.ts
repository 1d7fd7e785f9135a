import { parseToolLine } from '../argparse/tool-line.js'
import { UsageError } from '../errors.js'
import type { ToolFlags, ToolLine } from '../argparse/tool-line.js'

/** The command line of `rbd`: src/tools/rbd/ArgumentTypes.cc */
export const rbdTool = {
  name: 'rbd',
  valued: {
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
    imageFeature: ['--image-feature']
  },
  switches: {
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
  needsValue: (flag: string) => `rbd: the required argument for option '${longOf(flag)}' is missing`,
  repeated(name: string, flag: string, previous: string, next: string) {
    if (name === 'imageFeature') return `${previous},${next}`
    throw new UsageError(`rbd: option '${flag}' cannot be specified more than once`)
  },
  unknown: (flag: string) => `rbd: unrecognised option '${flag}'`
} as const

export type RbdFlags = ToolFlags<(typeof rbdTool)['valued'], (typeof rbdTool)['switches']>
export type RbdLine = ToolLine<RbdFlags>

const longOf = (flag: string): string => (flag === '-p' ? '--pool' : flag)

/** @throws UsageError; ConfigError for an option of the configuration without its value */
export const parseRbdLine = (args: readonly string[]): Promise<RbdLine> => parseToolLine(rbdTool, args)
