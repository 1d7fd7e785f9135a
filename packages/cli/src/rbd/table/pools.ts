import { formatFlags, poolFlags } from '../command.js'
import { listNamespaces, listTrash } from '../list.js'
import { pool } from '../operands.js'
import type { Commands } from '../command.js'

export const poolCommands: Commands = {
  'trash ls': {
    args: '[POOL[/NAMESPACE]]',
    summary: 'List the images in the trash',
    aliases: ['trash list'],
    operands: [pool()],
    flagHelp: {
      long: 'Also show the source, deletion time and status',
      all: 'Also list images that no user moved there, such as migration sources'
    },
    flags: [...poolFlags, 'long', 'all', ...formatFlags],
    run: listTrash
  },
  'namespace ls': {
    args: '[POOL]',
    summary: 'List the namespaces of a pool',
    aliases: ['namespace list'],
    operands: [pool({ hasNamespace: false, isStrict: true })],
    flags: ['pool', ...formatFlags],
    run: listNamespaces
  }
}
