import { readFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { buildSync } from 'esbuild'

const pathOf = (name: string): string => fileURLToPath(new URL(`../page/${name}`, import.meta.url))

/** Bundles the page's modules with Preact, whose licence has to accompany each copy. */
function script(): string {
  const { outputFiles } = buildSync({ entryPoints: [pathOf('page.js')], bundle: true, minify: true, write: false })
  const license = readFileSync(new URL('LICENSE', import.meta.resolve('preact/package.json')), 'utf8')
  return `/* This script contains Preact.\n\n${license.replaceAll('\r', '')}*/\n${outputFiles[0]!.text}`
}

/**
 * Returns the HTML, CSS and JavaScript of the page. The build replaces this module by its result (tools/build/bundle/built-in.ts), so
 * the published code reads no files, needs neither esbuild nor Preact, and can be bundled.
 */
export const pageFiles = (): { readonly html: string; readonly css: string; readonly js: string } => ({
  html: readFileSync(pathOf('page.html'), 'utf8'),
  css: readFileSync(pathOf('page.css'), 'utf8'),
  js: script()
})
