import { describeExamples } from '@cephwire/testing/examples'

describeExamples(
  import.meta.url,
  {
    '01-words-to-a-command.ts': [
      { command: '{"prefix": "coffee brew", "cups": 2}', isMgrCommand: true },
      'cups',
      '<int[1-9]>'
    ],
    '02-commands-of-your-own.ts': [{ prefix: 'tea brew', cups: 2 }]
  },
  { browser: true }
)
