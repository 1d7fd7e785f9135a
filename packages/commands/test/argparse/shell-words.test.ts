import { expect } from 'chai'
import { shellWords } from '@cephwire/commands/internal/cli'

describe('shellWords()', () => {
  const lines = [
    ['', []],
    ['  osd   pool\tls ', ['osd', 'pool', 'ls']],
    [`a 'b c' "d e"`, ['a', 'b c', 'd e']],
    [`--name="a b" --pool-name='c'`, ['--name=a b', '--pool-name=c']],
    [`'it'\\''s' 'it'"'"'s'`, ["it's", "it's"]],
    [`'' ""`, ['', '']],
    [`a\\ b`, ['a b']],
    [`"a\\"b\\\\c\\d" 'a\\b'`, ['a"b\\c\\d', 'a\\b']],
    [`'{"prefix": "x"}' #y`, ['{"prefix": "x"}', '#y']]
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

  for (const value of ['{"user":"ann"}', '["a"]', '"user":1', 'user="ann"', "o'neil'x", 'DOMAIN\\ann', '\\\\server']) {
    it(`shellWords() refuses the pasted value ${value}, which a shell would strip, and does not quote it`, () => {
      expect(() => shellWords(`config-key set k ${value}`)).to.throw(
        /^a (quote|backslash) inside a word would be dropped: [a-z ]+$/
      )
    })
  }
})
