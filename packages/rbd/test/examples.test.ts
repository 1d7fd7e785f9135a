import { describeExamples } from '@cephwire/testing/examples'

// backup-recipe.test.ts and real/images.test.ts run the backup examples.
describeExamples(import.meta.url, {}, { guides: ['recipes/images.md'] })
