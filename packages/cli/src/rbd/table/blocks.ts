import type { Commands } from '../command.js'

export const blockCommands: Commands = {}
