import { formatFlags, snapshotFlags } from '../command.js'
import { diff } from '../diff.js'
import { exportDiff, exportImage } from '../export.js'
import { image, path } from '../operands.js'
import type { Commands } from '../command.js'

export const dataCommands: Commands = {
  export: {
    args: 'IMAGE[@SNAP] FILE',
    summary: 'Write the content of an image to a file',
    details: 'The file is sparse, and gets its name only when it is complete.',
    operands: [image({ snap: 'optional' }), path],
    flags: [...snapshotFlags, 'path', 'exportFormat', 'noProgress'],
    run: exportImage
  },
  'export-diff': {
    args: 'IMAGE[@SNAP] FILE',
    summary: 'Write an incremental diff of an image to a file',
    details: "The command import-diff of Ceph's rbd applies it. Without --from-snap, the diff has all data.",
    operands: [image({ snap: 'optional' }), path],
    flags: [...snapshotFlags, 'path', 'fromSnap', 'wholeObject', 'noProgress'],
    run: exportDiff
  },
  diff: {
    args: 'IMAGE[@SNAP]',
    summary: 'List the extents that hold data or have changed since a snapshot',
    operands: [image({ snap: 'optional' })],
    flags: [...snapshotFlags, 'fromSnap', 'wholeObject', ...formatFlags],
    run: diff
  }
}
