import type { Commands } from '../command.js'

export const ioCommands: Commands = {}
