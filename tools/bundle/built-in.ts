import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Plugin } from 'esbuild'

/**
 * The SDK of the Model Context Protocol has a JSON schema library of 290 KB for the answers of users to its questions.
 * `cephwire mcp` asks none.
 */
const WITHOUT_QUESTIONS = `
export { default as process } from 'node:process'
export class DefaultJsonSchemaValidator {
  getValidator() {
    throw new Error('This program asks users no questions')
  }
}`

/** Inlines the files that the source reads at run time, so that neither the program nor a package depends on its location. */
export const builtIn: Plugin = {
  name: 'built-in files',
  setup(build) {
    build.onLoad({ filter: /@modelcontextprotocol[\\/]server[\\/]dist[\\/]shimsNode\.mjs$/ }, () => ({
      contents: WITHOUT_QUESTIONS
    }))
    build.onLoad({ filter: /observe[\\/]src[\\/]page-files\.ts$/ }, async ({ path }) => {
      const names = ['html', 'css', 'js']
      const texts = await Promise.all(names.map(name => readFile(join(path, `../../page/page.${name}`), 'utf8')))
      const files = Object.fromEntries(names.map((name, i) => [name, texts[i]]))
      return { contents: `export const pageFiles = () => (${JSON.stringify(files)})` }
    })
  }
}
