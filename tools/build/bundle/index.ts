/**
 * Bundlers for the libraries and for the program behind packages/cephwire/bin/cephwire.cjs. See docs/adr/0008 and 0010.
 */
export { bundleLibrary } from './bundle-library.js'
export { bundleProgram } from './bundle-program.js'
export type { Program } from './bundle-program.js'
export { bundleScript } from './bundle-script.js'
export { writeProgram } from './write-program.js'
