import { describeExamples } from '@cephwire/testing/examples'

describeExamples(
  import.meta.url,
  {
    '01-request-and-reply.ts': [19, 1, '0700000000000000060000006f73646d6170', 5n],
    '02-command.ts': ['63 bytes', -22, 'command not known']
  },
  { browser: true }
)
