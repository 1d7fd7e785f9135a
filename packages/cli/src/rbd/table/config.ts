import type { Commands } from '../command.js'

export const configCommands: Commands = {}
