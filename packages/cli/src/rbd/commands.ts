import { clone, create, createSnapshot, protectSnapshot, resize } from './change.js'
import { diff } from './diff.js'
import { diskUsage } from './disk-usage.js'
import { exportDiff, exportImage } from './export.js'
import { children, info, listSnapshots, status } from './info.js'
import { list, listNamespaces, listTrash } from './list.js'
import type { RbdFlags } from './arguments.js'
import type { Job } from './job.js'

export interface Command {
  /** What it is about: a pool, an image that has to be named, or both. */
  readonly of: 'pool' | 'image' | 'image or pool'
  /** Whether it can be about a snapshot, or has to be. */
  readonly takesSnap?: true | 'always'
  /** What the second word is. */
  readonly second?: 'path' | 'destination image name'
  /** Flags besides those that name the target. */
  readonly flags: readonly (keyof RbdFlags)[]
  readonly run: (job: Job) => Promise<void>
}

const format = ['format', 'prettyFormat'] as const
const layout = ['objectSize', 'stripeUnit', 'stripeCount', 'dataPool', 'imageFeature'] as const

/** By their words. */
export const commands: Readonly<Record<string, Command>> = {
  ls: { of: 'pool', flags: ['long', ...format], run: list },
  info: { of: 'image', takesSnap: true, flags: ['imageId', ...format], run: info },
  status: { of: 'image', flags: format, run: status },
  du: { of: 'image or pool', takesSnap: true, flags: ['fromSnap', 'exact', ...format], run: diskUsage },
  diff: { of: 'image', takesSnap: true, flags: ['fromSnap', 'wholeObject', ...format], run: diff },
  export: {
    ...{ of: 'image', takesSnap: true, second: 'path' },
    flags: ['path', 'exportFormat', 'noProgress'],
    run: exportImage
  },
  'export-diff': {
    ...{ of: 'image', takesSnap: true, second: 'path' },
    flags: ['path', 'fromSnap', 'wholeObject', 'noProgress'],
    run: exportDiff
  },
  children: { of: 'image', takesSnap: true, flags: ['all', ...format], run: children },
  create: { of: 'image', flags: ['size', ...layout], run: create },
  resize: { of: 'image', flags: ['size', 'noProgress'], run: resize },
  clone: { of: 'image', takesSnap: 'always', second: 'destination image name', flags: layout, run: clone },
  'snap create': {
    of: 'image',
    takesSnap: 'always',
    flags: ['noProgress', 'skipQuiesce', 'ignoreQuiesceError'],
    run: createSnapshot
  },
  'snap protect': { of: 'image', takesSnap: 'always', flags: [], run: protectSnapshot },
  'snap ls': { of: 'image', flags: ['imageId', ...format], run: listSnapshots },
  'trash ls': { of: 'pool', flags: ['long', 'all', ...format], run: listTrash },
  'namespace ls': { of: 'pool', flags: format, run: listNamespaces }
}

/** Other words for them. */
export const aliases: Readonly<Record<string, string>> = {
  list: 'ls',
  'disk-usage': 'du',
  'snap add': 'snap create',
  'snap list': 'snap ls',
  'trash list': 'trash ls',
  'namespace list': 'namespace ls'
}
