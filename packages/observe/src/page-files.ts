import { readFileSync } from 'node:fs'

const read = (name: string): string => readFileSync(new URL(`../page/${name}`, import.meta.url), 'utf8')

/**
 * Returns the parts of the page. The build replaces this module with the texts (tools/bundle/built-in.ts), so the published
 * code reads no file and survives a bundler.
 */
export const pageFiles = (): { readonly html: string; readonly css: string; readonly js: string } => ({
  html: read('page.html'),
  css: read('page.css'),
  js: read('page.js')
})
