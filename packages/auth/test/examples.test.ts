import { inspect } from 'node:util'
import { describeExamples } from '@cephwire/testing/examples'
import { expect } from 'chai'

// Example 02 needs a monitor, so packages/cli/test/real/documents.test.ts runs it.
describeExamples(import.meta.url, {
  '01-read-a-keyring.ts': printed => {
    expect(printed.map(value => inspect(value))).to.deep.equal([
      "[ 'client.backup' ]",
      'CryptoKey(aes)',
      "'KeyringError: ceph.client.backup.keyring: No key for client.admin in the keyring; found: client.backup'"
    ])
  },
  '03-a-server.ts': [true, 'client.backup', 4100n]
})
