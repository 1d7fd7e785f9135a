import { expect } from 'chai'
import { shellWords } from '@cephwire/commands/internal/argparse'

describe('shellWords()', () => {
  const lines = [
    ['', []],
    ['  osd   pool\tls ', ['osd', 'pool', 'ls']],
    [`a 'b c' "d e"f`, ['a', 'b c', 'd ef']],
    [`'' ""`, ['', '']],
    [`a\\ b \\"c`, ['a b', '"c']],
    [`"a\\"b\\\\c\\d" 'a\\b'`, ['a"b\\c\\d', 'a\\b']],
    ['{"prefix": "x"} #y', ['{prefix:', 'x}', '#y']]
  ] as const
  for (const [line, words] of lines) {
    it(`shellWords() splits ${JSON.stringify(line)} as a shell does`, () => {
      expect(shellWords(line)).to.deep.equal(words)
    })
  }

  for (const line of ['"a', "b 'c", 'd\\']) {
    it(`shellWords() rejects the unterminated quote or escape in ${line}`, () => {
      expect(() => shellWords(line))
        .to.throw()
        .with.property('code', 'ERR_CEPH_ARGUMENT')
    })
  }
})
