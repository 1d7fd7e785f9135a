import type { Commands } from '../command.js'

export const groupCommands: Commands = {}
