/** The programs that stand in documents: each is run, so that they work as printed. */
export { describeExamples } from './describe-examples.js'
export type { ExampleOptions, ExampleOutput } from './describe-examples.js'
export { documentsOf, installedBy, packagesOf, programsOf, runProgram } from './programs.js'
export type { RunningProgram } from './programs.js'
export { bundleForBrowser } from './browser.js'
