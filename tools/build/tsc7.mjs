#!/usr/bin/env node
/** Runs TypeScript 7. TypeScript 6, the library of eslint and typedoc, has a `tsc` too, and npm may link either. */
await import(new URL('bin/tsc', import.meta.resolve('@typescript/native/package.json')).href)
