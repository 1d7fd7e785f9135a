// For the program, which is bundled from the sources. This entry point is not built.
export { setDebugOutput } from './debug-log.js'
export type { DebugSection } from './debug-log.js'
export { powerShell } from './shell.js'
