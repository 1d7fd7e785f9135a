/** `npm run docs`: writes the API of all published packages as HTML into docs/api. It fails if there is a warning. */
import { join, relative } from 'node:path'
import { Application } from 'typedoc'
import { entryPoints, root } from './entry-points.mjs'

const entries = entryPoints().filter(({ name }) => !name.startsWith('@cephwire/internal'))
const app = await Application.bootstrap({
  name: 'Cephwire',
  entryPoints: entries.map(({ source }) => source),
  tsconfig: join(import.meta.dirname, 'tsconfig.json'),
  readme: 'none',
  excludeInternal: true,
  excludePrivate: true,
  disableSources: true,
  out: join(root, 'docs/api')
})
const project = await app.convert()
if (project === undefined) process.exit(1)
// typedoc names modules after their files: `codec/src/testing`.
const moduleOf = source => relative(join(root, 'packages'), source).replace(/(\/index)?\.ts$/, '')
const names = new Map(entries.map(({ name, source }) => [moduleOf(source), name]))
for (const module of project.children) module.name = names.get(module.name)
app.validate(project)
await app.generateOutputs(project)
if (app.logger.hasErrors() || app.logger.hasWarnings()) process.exitCode = 1
