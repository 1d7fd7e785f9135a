import { formatFlags, imageFlags, layoutFlags, poolFlags, snapshotFlags } from '../command.js'
import { diskUsage } from '../disk-usage.js'
import { info, status } from '../info.js'
import { list } from '../list.js'
import { image, pool } from '../operands.js'
import { create, resize } from '../operations.js'
import type { Commands } from '../command.js'

export const imageCommands: Commands = {
  ls: {
    args: '[POOL[/NAMESPACE]]',
    summary: 'List the images of a pool',
    aliases: ['list'],
    operands: [pool()],
    flags: [...poolFlags, 'long', ...formatFlags],
    run: list
  },
  info: {
    args: 'IMAGE[@SNAP]',
    summary: 'Show the size, layout, features and parent of an image',
    operands: [image({ snap: 'optional' })],
    flags: [...snapshotFlags, 'imageId', ...formatFlags],
    run: info
  },
  status: {
    args: 'IMAGE',
    summary: 'List the watchers of an image: the clients that have it open',
    operands: [image()],
    flags: [...imageFlags, ...formatFlags],
    run: status
  },
  du: {
    args: '[IMAGE[@SNAP]]',
    summary: 'Show the provisioned and used space of images and their snapshots',
    details: 'Without IMAGE, covers the whole pool. Without the feature fast-diff, every object is queried.',
    aliases: ['disk-usage'],
    operands: [image({ snap: 'optional', isOptional: true })],
    flagHelp: { fromSnap: 'Count only what was written after this snapshot' },
    flags: [...snapshotFlags, 'fromSnap', 'exact', ...formatFlags],
    run: diskUsage
  },
  create: {
    args: 'IMAGE --size SIZE',
    summary: 'Create an image',
    operands: [image({ validation: 'all' })],
    flags: [...imageFlags, 'size', 'imageFormat', ...layoutFlags, 'noProgress'],
    run: create
  },
  resize: {
    args: 'IMAGE --size SIZE',
    summary: 'Grow an image',
    details: 'Shrinking is not implemented.',
    operands: [image()],
    flags: [...imageFlags, 'size', 'noProgress'],
    run: resize
  }
}
