import type { Commands } from '../command.js'

export const adminCommands: Commands = {}
