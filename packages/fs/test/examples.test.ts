import { describeExamples } from '@cephwire/testing/examples'

// real/readme.ts runs the examples.
describeExamples(import.meta.url, {}, { guides: ['recipes/files.md'] })
