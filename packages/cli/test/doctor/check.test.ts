import { expect } from 'chai'
import { shellWord } from '../../src/doctor/check.js'

describe('shellWord()', () => {
  it('shellWord() quotes spaces, quotes and shell metacharacters', () => {
    const words = ['ceph-mon@a.b', 'a; reboot', "it's", '$(x)', '']
    expect(words.map(shellWord)).to.deep.equal(['ceph-mon@a.b', "'a; reboot'", "'it'\\''s'", "'$(x)'", "''"])
  })
})
