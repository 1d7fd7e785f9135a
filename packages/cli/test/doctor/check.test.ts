import { expect } from 'chai'
import { shellWord } from '../../src/doctor/check.js'

describe('shellWord()', () => {
  it('shellWord() quotes words that contain spaces, quotation marks or shell metacharacters', () => {
    const words = ['ceph-mon@a.b', 'a; reboot', "it's", '$(x)', '']
    expect(words.map(shellWord)).to.deep.equal(['ceph-mon@a.b', "'a; reboot'", "'it'\\''s'", "'$(x)'", "''"])
  })
})
