import { sharedFlagHelp } from '../help/tool-pages.js'
import { managerCommands } from '../own-commands.js'
import { groups, rbdTable } from './commands.js'
import type { ToolFlagHelp, ToolHelp } from '../help/tool-pages.js'
import type { RbdFlags } from './arguments.js'

const flags: ToolFlagHelp<RbdFlags> = {
  ...sharedFlagHelp,
  pool: { value: 'POOL', help: 'Name of the pool. Default: the option rbd_default_pool, or rbd' },
  image: { value: 'IMAGE', help: 'Name of the image, instead of the argument' },
  snap: { value: 'SNAP', help: 'Name of the snapshot, instead of @SNAP' },
  imageId: { value: 'ID', help: 'Select the image by its id, also in the trash' },
  path: { value: 'FILE', help: 'Output file, instead of the argument' },
  long: { help: 'Also show sizes, snapshots, parents and locks' },
  all: { help: 'Also list clones in the trash' },
  prettyFormat: { help: 'Indent the JSON' },
  fromSnap: { value: 'SNAP', help: 'Include only changes since this snapshot' },
  wholeObject: { help: 'Treat each changed object as changed in full' },
  exact: { help: 'Count bytes instead of whole objects' },
  exportFormat: { help: 'File format, where 2 includes snapshots and metadata' },
  noProgress: { help: 'Show no progress' },
  size: { value: 'SIZE', help: 'Size of the image, such as 500M or 10G; MiB without a unit' },
  objectSize: { value: 'SIZE', help: 'Size of each object, such as 4M' },
  stripeUnit: { value: 'SIZE', help: 'Stripe unit, such as 64K; needs --stripe-count' },
  stripeCount: { value: 'N', help: 'Number of objects per stripe; needs --stripe-unit' },
  dataPool: { value: 'POOL', help: 'Separate pool for the data, such as an erasure-coded pool' },
  imageFeature: { value: 'NAME,...', help: 'Features, such as layering,exclusive-lock; can be repeated' },
  imageFormat: { value: '2', help: 'Image format. Only 2, the default, is supported' },
  skipQuiesce: { help: 'Do not ask clients to run their quiesce hooks' },
  ignoreQuiesceError: { help: 'Create the snapshot even if a quiesce hook fails' }
}

export const rbdHelp: ToolHelp = {
  table: rbdTable,
  introduction: [
    "Inspects, exports, creates, grows, snapshots, protects and clones block images, like Ceph's rbd. It does not " +
      'write data into images, map them or remove them.'
  ],
  groups,
  notes: [
    {
      title: 'Commands of the manager, which take the flags of ceph',
      lines: managerCommands.map(name => name.slice('rbd '.length))
    }
  ],
  exitCodeNote: 'The exit code is the errno.',
  placeholders: {
    IMAGE: '[POOL/[NAMESPACE/]]NAME',
    CLONE: '[POOL/[NAMESPACE/]]NAME of the new image',
    FILE: 'Path of the output file; - for stdout'
  },
  flags
}
