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

const PAGE_FILES = new URL('../../../packages/observe/src/page-files.ts', import.meta.url).href

/** Third-party modules inside the inlined files, which esbuild's metafile does not list. */
export const INLINED_MODULES = ['node_modules/preact/dist/preact.mjs']

/** Inlines the files that the source reads at run time, so that neither the program nor a package depends on its location. */
export const builtIn: Plugin = {
  name: 'built-in files',
  setup(build) {
    build.onLoad({ filter: /@modelcontextprotocol[\\/]server[\\/]dist[\\/]shimsNode\.mjs$/ }, () => ({
      contents: WITHOUT_ELICITATION
    }))
    build.onLoad({ filter: /observe[\\/]src[\\/]page-files\.ts$/ }, async () => {
      const { pageFiles } = (await import(PAGE_FILES)) as { readonly pageFiles: () => unknown }
      return { contents: `export const pageFiles = () => (${JSON.stringify(pageFiles())})` }
    })
  }
}
