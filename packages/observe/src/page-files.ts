import { readFileSync } from 'node:fs'

const read = (name: string): string => readFileSync(new URL(`../page/${name}`, import.meta.url), 'utf8')

/**
 * Returns the HTML, CSS and JavaScript of the page. The build inlines them (tools/build/bundle/built-in.ts), so the published
 * code reads no files and can be bundled.
 */
export const pageFiles = (): { readonly html: string; readonly css: string; readonly js: string } => ({
  html: read('page.html'),
  css: read('page.css'),
  js: read('page.js')
})
