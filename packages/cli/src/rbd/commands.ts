import { rbdTool } from './arguments.js'
import { clone, create, createSnapshot, protectSnapshot, resize } from './operations.js'
import { diff } from './diff.js'
import { diskUsage } from './disk-usage.js'
import { exportDiff, exportImage } from './export.js'
import { children, info, listSnapshots, status } from './info.js'
import { list, listNamespaces, listTrash } from './list.js'
import type { CommandTable, ToolCommand } from '../argparse/tool-commands.js'
import type { RbdFlags } from './arguments.js'
import type { RbdContext } from './context.js'

export interface Command extends ToolCommand<keyof RbdFlags> {
  /** Kind of the first argument: a pool, a required image, or an image that defaults to the whole pool. */
  readonly of: 'pool' | 'image' | 'image or pool'
  /** Whether the image spec may include `@SNAP` (true) or must include it (`always`). */
  readonly takesSnap?: true | 'always'
  /** Name of the second positional argument, if the command takes one. */
  readonly second?: 'path' | 'destination image name'
  /** Flags that Ceph's `rbd` accepts for this command, but that cephwire implements only for other commands. */
  readonly unimplementedFlags?: readonly (keyof RbdFlags)[]
  readonly run: (context: RbdContext) => Promise<void>
}

const pool = ['pool', 'namespace'] as const
const image = [...pool, 'image'] as const
const snapshot = [...image, 'snap'] as const
const format = ['format', 'prettyFormat'] as const
const layout = ['objectSize', 'stripeUnit', 'stripeCount', 'dataPool', 'imageFeature'] as const

type Commands = Readonly<Record<string, Command>>

const images: Commands = {
  ls: {
    args: '[POOL[/NAMESPACE]]',
    summary: 'List the images of a pool',
    of: 'pool',
    flags: [...pool, 'long', ...format],
    run: list
  },
  info: {
    args: 'IMAGE[@SNAP]',
    summary: 'Show the size, layout, features and parent of an image',
    of: 'image',
    takesSnap: true,
    flags: [...snapshot, 'imageId', ...format],
    run: info
  },
  status: {
    args: 'IMAGE',
    summary: 'List the watchers of an image: the clients that have it open',
    of: 'image',
    flags: [...image, ...format],
    run: status
  },
  du: {
    args: '[IMAGE[@SNAP]]',
    summary: 'Show the provisioned and used space of images and their snapshots',
    details: 'Without IMAGE, covers the whole pool. Without the feature fast-diff, every object is queried.',
    of: 'image or pool',
    takesSnap: true,
    flagHelp: { fromSnap: 'Count only what was written after this snapshot' },
    flags: [...snapshot, 'fromSnap', 'exact', ...format],
    run: diskUsage
  },
  create: {
    args: 'IMAGE --size SIZE',
    summary: 'Create an image',
    of: 'image',
    flags: [...image, 'size', 'imageFormat', ...layout, 'noProgress'],
    run: create
  },
  resize: {
    args: 'IMAGE --size SIZE',
    summary: 'Grow an image',
    details: 'Shrinking is not implemented.',
    of: 'image',
    flags: [...image, 'size', 'noProgress'],
    run: resize
  },
  'trash ls': {
    args: '[POOL[/NAMESPACE]]',
    summary: 'List the images in the trash',
    of: 'pool',
    flagHelp: {
      long: 'Also show the source, deletion time and status',
      all: 'Also list images that no user moved there, such as migration sources'
    },
    flags: [...pool, 'long', 'all', ...format],
    run: listTrash
  },
  'namespace ls': {
    args: '[POOL]',
    summary: 'List the namespaces of a pool',
    of: 'pool',
    flags: ['pool', ...format],
    run: listNamespaces
  }
}

const snapshots: Commands = {
  'snap ls': {
    args: 'IMAGE',
    summary: 'List the snapshots of an image',
    of: 'image',
    unimplementedFlags: ['all'],
    flags: [...image, 'imageId', ...format],
    run: listSnapshots
  },
  'snap create': {
    args: 'IMAGE@SNAP',
    summary: 'Create a snapshot',
    details: 'Fails with EBUSY if a client refuses to release the exclusive lock.',
    of: 'image',
    takesSnap: 'always',
    flags: [...snapshot, 'skipQuiesce', 'ignoreQuiesceError', 'noProgress'],
    run: createSnapshot
  },
  'snap protect': {
    args: 'IMAGE@SNAP',
    summary: 'Protect a snapshot from removal',
    of: 'image',
    takesSnap: 'always',
    flags: snapshot,
    run: protectSnapshot
  },
  clone: {
    args: 'IMAGE@SNAP CLONE',
    summary: 'Create a copy-on-write clone of a snapshot',
    of: 'image',
    takesSnap: 'always',
    second: 'destination image name',
    flags: [...snapshot, ...layout],
    run: clone
  },
  children: {
    args: 'IMAGE[@SNAP]',
    summary: 'List the clones of an image or snapshot',
    of: 'image',
    takesSnap: true,
    unimplementedFlags: ['imageId'],
    flags: [...snapshot, 'all', ...format],
    run: children
  }
}

const data: Commands = {
  export: {
    args: 'IMAGE[@SNAP] FILE',
    summary: 'Write the content of an image to a file',
    details: 'The file is sparse, and gets its name only when it is complete.',
    of: 'image',
    takesSnap: true,
    second: 'path',
    flags: [...snapshot, 'path', 'exportFormat', 'noProgress'],
    run: exportImage
  },
  'export-diff': {
    args: 'IMAGE[@SNAP] FILE',
    summary: 'Write an incremental diff of an image to a file',
    details: "The command import-diff of Ceph's rbd applies it. Without --from-snap, the diff has all data.",
    of: 'image',
    takesSnap: true,
    second: 'path',
    flags: [...snapshot, 'path', 'fromSnap', 'wholeObject', 'noProgress'],
    run: exportDiff
  },
  diff: {
    args: 'IMAGE[@SNAP]',
    summary: 'List the extents that hold data or have changed since a snapshot',
    of: 'image',
    takesSnap: true,
    flags: [...snapshot, 'fromSnap', 'wholeObject', ...format],
    run: diff
  }
}

/** The `rbd` subcommands, grouped by their heading in the help. */
export const groups = { Images: images, 'Snapshots and clones': snapshots, Data: data } as const

export const rbdTable: CommandTable<Command> = {
  tool: rbdTool,
  commands: { ...images, ...snapshots, ...data },
  aliases: {
    list: 'ls',
    'disk-usage': 'du',
    'snap add': 'snap create',
    'snap list': 'snap ls',
    'trash list': 'trash ls',
    'namespace list': 'namespace ls'
  },
  synopsis: (name, { args }) => `rbd ${name} ${args}`
}
