import { describeExamples } from '@cephwire/tools/examples'

// real/readme.ts runs the examples.
describeExamples(import.meta.url)
