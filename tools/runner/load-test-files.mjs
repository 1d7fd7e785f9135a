import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'

/**
 * Makes mocha import TypeScript test files directly. By default it tries `require()` first, which fails, and then
 * reports that failure instead of the file's real error. Mocha awaits the promise that `require()` returns here.
 */
createRequire(import.meta.url).extensions['.ts'] = (module, file) => {
  module.exports = import(pathToFileURL(file).href).catch(error => {
    throw named(error, file)
  })
}

/**
 * Adds the file name to an error whose stack lacks it.
 * @param {unknown} error
 * @param {string} file
 */
function named(error, file) {
  if (error instanceof Error && error.stack?.includes(file)) return error
  return new Error(`${file} failed to load: ${error instanceof Error ? error.message : String(error)}`, {
    cause: error
  })
}
