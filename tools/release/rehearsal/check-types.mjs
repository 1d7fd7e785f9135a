/**
 * `node check-types.mjs TYPESCRIPT TSCONFIG` prints the type errors of a program. Unlike tsc, it skips Node's and the
 * standard library's declarations, which take most of the time.
 */
import { createRequire } from 'node:module'
import { dirname } from 'node:path'

const [typescript = '', config = ''] = process.argv.slice(2)
/** @type {typeof import('typescript')} */
const ts = createRequire(import.meta.url)(typescript)
const json = ts.readJsonConfigFile(config, ts.sys.readFile)
const { options, fileNames, errors } = ts.parseJsonSourceFileConfigFileContent(
  json,
  ts.sys,
  dirname(config),
  {},
  config
)
const program = ts.createProgram(fileNames, options)
const checked = program
  .getSourceFiles()
  .filter(({ fileName }) => !/node_modules\/(typescript|@tsd|@types)/.test(fileName))
const found = [
  ...errors,
  ...program.getOptionsDiagnostics(),
  ...program.getGlobalDiagnostics(),
  ...checked.flatMap(file => [...program.getSyntacticDiagnostics(file), ...program.getSemanticDiagnostics(file)])
]
/** @type {import('typescript').FormatDiagnosticsHost} */
const host = {
  getCurrentDirectory: ts.sys.getCurrentDirectory,
  getCanonicalFileName: name => name,
  getNewLine: () => '\n'
}
process.stdout.write(ts.formatDiagnostics(found, host))
