import { describeExamples } from '@cephwire/testing/examples'

// test/real/objects.test.ts runs the examples, since they need real OSDs.
describeExamples(import.meta.url)
