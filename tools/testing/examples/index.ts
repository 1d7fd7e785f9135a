/** Helpers that run the programs in the documents as printed. */
export { describeExamples } from './describe-examples.js'
export type { ExampleOptions, ExampleOutput } from './describe-examples.js'
export { documentsOf, installedBy, packagesOf, programsOf, runProgram } from './programs.js'
export type { RunningProgram } from './programs.js'
export { bundleForBrowser } from './browser.js'
