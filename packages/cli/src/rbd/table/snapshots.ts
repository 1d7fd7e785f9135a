import { destinationFlags, formatFlags, imageFlags, layoutFlags, snapshotFlags } from '../command.js'
import { children, listSnapshots } from '../info.js'
import { destination, image } from '../operands.js'
import { clone, createSnapshot, protectSnapshot } from '../operations.js'
import type { Commands } from '../command.js'

export const snapshotCommands: Commands = {
  'snap ls': {
    args: 'IMAGE',
    summary: 'List the snapshots of an image',
    aliases: ['snap list'],
    operands: [image()],
    unimplementedFlags: ['all'],
    flags: [...imageFlags, 'imageId', ...formatFlags],
    run: listSnapshots
  },
  'snap create': {
    args: 'IMAGE@SNAP',
    summary: 'Create a snapshot',
    details: 'Fails with EBUSY if a client refuses to release the exclusive lock.',
    aliases: ['snap add'],
    operands: [image({ snap: 'required', validation: 'snapshot' })],
    flags: [...snapshotFlags, 'skipQuiesce', 'ignoreQuiesceError', 'noProgress'],
    run: createSnapshot
  },
  'snap protect': {
    args: 'IMAGE@SNAP',
    summary: 'Protect a snapshot from removal',
    operands: [image({ snap: 'required' })],
    flags: snapshotFlags,
    run: protectSnapshot
  },
  clone: {
    args: 'IMAGE@SNAP CLONE',
    summary: 'Create a copy-on-write clone of a snapshot',
    operands: [image({ snap: 'required' }), destination()],
    flags: [...snapshotFlags, ...destinationFlags, ...layoutFlags],
    run: clone
  },
  children: {
    args: 'IMAGE[@SNAP]',
    summary: 'List the clones of an image or snapshot',
    operands: [image({ snap: 'optional' })],
    unimplementedFlags: ['imageId'],
    flags: [...snapshotFlags, 'all', ...formatFlags],
    run: children
  }
}
