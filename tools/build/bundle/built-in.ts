import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Plugin } from 'esbuild'

/**
 * Stub for the MCP SDK's JSON schema validator (290 KB). The SDK needs it only for elicitation, which `cephwire mcp`
 * does not use.
 */
const WITHOUT_ELICITATION = `
export { default as process } from 'node:process'
export class DefaultJsonSchemaValidator {
  getValidator() {
    throw new Error('This program does not support MCP elicitation')
  }
}`

/** Inlines the files that the source reads at run time, so that neither the program nor a package depends on its location. */
export const builtIn: Plugin = {
  name: 'built-in files',
  setup(build) {
    build.onLoad({ filter: /@modelcontextprotocol[\\/]server[\\/]dist[\\/]shimsNode\.mjs$/ }, () => ({
      contents: WITHOUT_ELICITATION
    }))
    build.onLoad({ filter: /observe[\\/]src[\\/]page-files\.ts$/ }, async ({ path }) => {
      const names = ['html', 'css', 'js']
      const texts = await Promise.all(names.map(name => readFile(join(path, `../../page/page.${name}`), 'utf8')))
      const files = Object.fromEntries(names.map((name, i) => [name, texts[i]]))
      return { contents: `export const pageFiles = () => (${JSON.stringify(files)})` }
    })
  }
}
