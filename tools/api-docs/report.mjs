/*
  `npm run api-report`: writes the signatures of every entry point to api/, from the built types, so that a change of the public
  API shows in a diff. With `--check` it writes nothing, and fails if a report is out of date. It also fails if a public
  signature names a type that a user cannot import, or `any`, or if the built types do not compile.
*/
import { mkdirSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { CompilerState, Extractor, ExtractorConfig } from '@microsoft/api-extractor'
import ts from 'typescript'
import { entryPoints, isPublic, root } from './entry-points.mjs'
import { problemsOf } from './public-signatures.mjs'

const { check } = parseArgs({ options: { check: { type: 'boolean' } } }).values
const reportFolder = join(root, 'api')
const entries = entryPoints()

/** `@cephwire/rados/striper` → `rados-striper.api.md` */
const fileName = ({ name }) => `${name.replace('@cephwire/', '').replaceAll('/', '-')}.api.md`

const compilerOptions = { module: 'nodenext', target: 'es2023', strict: true, types: ['node'] }
const quiet = { default: { logLevel: 'none', addToApiReportFile: false } }
const configOf = (entry, scratch) =>
  ExtractorConfig.prepare({
    configObjectFullPath: undefined,
    packageJsonFullPath: join(entry.folder, 'package.json'),
    configObject: {
      projectFolder: entry.folder,
      mainEntryPointFilePath: entry.types,
      newlineKind: 'lf',
      compiler: {
        overrideTsconfig: { files: [entry.types], compilerOptions: { ...compilerOptions, skipLibCheck: true } }
      },
      apiReport: {
        enabled: true,
        reportFileName: fileName(entry),
        reportFolder: scratch,
        reportTempFolder: scratch,
        // A type that a signature mentions is part of the API even if it is not exported.
        includeForgottenExports: true
      },
      messages: {
        extractorMessageReporting: {
          ...quiet,
          'ae-forgotten-export': { logLevel: 'warning', addToApiReportFile: false }
        },
        tsdocMessageReporting: quiet
      }
    }
  })

/** Names that API Extractor has reported as forgotten exports, by entry point. */
const forgotten = new Map(entries.map(entry => [entry, new Set()]))

/** Returns the text of each report by file name. */
function extract() {
  const scratch = mkdtempSync(join(tmpdir(), 'cephwire-api-'))
  try {
    const configs = entries.map(entry => configOf(entry, scratch))
    const compilerState = CompilerState.create(configs[0], { additionalEntryPoints: entries.map(({ types }) => types) })
    return new Map(
      entries.map((entry, i) => {
        const { succeeded } = Extractor.invoke(configs[i], {
          compilerState,
          localBuild: true,
          messageCallback: message => {
            if (message.messageId === 'ae-forgotten-export') forgotten.get(entry).add(/"(.+?)"/.exec(message.text)[1])
            message.handled = message.logLevel !== 'error'
          }
        })
        if (!succeeded) throw new Error(`API Extractor failed for ${entry.name}`)
        return [fileName(entry), signaturesOf(readFileSync(join(scratch, fileName(entry)), 'utf8'))]
      })
    )
  } finally {
    rmSync(scratch, { recursive: true })
  }
}

/** Drops the lines about release tags and doc comments, which change no signature. */
const signaturesOf = report => report.replaceAll(/^ *\/\/ (@public|\(undocumented\)|\(No @packageDoc).*\n/gm, '')

/** Returns the errors that a user without `skipLibCheck` gets. `stripInternal` can remove a member that is still named. */
function declarationErrors() {
  const { options } = ts.convertCompilerOptionsFromJson(compilerOptions, root)
  const host = ts.createCompilerHost(options)
  const program = ts.createProgram(
    entries.map(({ types }) => types),
    options,
    host
  )
  const ours = program.getSourceFiles().filter(file => !file.fileName.includes('/node_modules/'))
  return ours.flatMap(file => program.getSemanticDiagnostics(file)).map(error => ts.formatDiagnostic(error, host))
}

for (const error of declarationErrors()) {
  console.error(error)
  process.exitCode = 1
}
const reports = extract()
for (const entry of entries.filter(isPublic)) {
  const siblings = entries.filter(other => other.folder === entry.folder && other !== entry && isPublic(other))
  const siblingReports = siblings.map(other => reports.get(fileName(other)))
  for (const problem of problemsOf(reports.get(fileName(entry)), forgotten.get(entry), siblingReports)) {
    console.error(`${entry.name}: ${problem}`)
    process.exitCode = 1
  }
}
if (check) {
  const stored = readdirSync(reportFolder)
  const stale = [...new Set([...stored, ...reports.keys()])].filter(
    name => !stored.includes(name) || readFileSync(join(reportFolder, name), 'utf8') !== reports.get(name)
  )
  if (stale.length > 0) {
    console.error(`The public API has changed: ${stale.join(', ')}. Run \`npm run api-report\` and review the diff.`)
    process.exitCode = 1
  }
} else {
  rmSync(reportFolder, { recursive: true, force: true })
  mkdirSync(reportFolder)
  for (const [name, text] of reports) writeFileSync(join(reportFolder, name), text)
}
