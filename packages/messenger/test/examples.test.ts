import { describeExamples } from '@cephwire/testing/examples'

describeExamples(import.meta.url, {
  '01-in-memory-echo.ts': ['msgr2.1', 'client.4117', 2, 1n, 'hello'],
  '03-decode-frames.ts': ['HELLO [36]', 1, 'v2:127.0.0.1:50000/0'],
  '04-error-handling.ts': [
    'The peer does not speak msgr2: this looks like HTTP (v2:10.0.0.1:3300/0, BANNER_CONNECTING)',
    'ERR_CEPH_MSGR_BANNER',
    'BANNER_CONNECTING',
    false
  ],
  '02-custom-messages.ts': [1n, 3]
})
