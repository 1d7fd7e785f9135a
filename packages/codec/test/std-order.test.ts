import { compareUtf8, sortedByKey, sortedByNumber } from '@cephwire/codec/internal'
import { expect } from 'chai'

describe('the order of std::map and std::set', () => {
  const strings = [
    '',
    'a',
    'aa',
    'b',
    'B',
    '\u00e9',
    '\u20ac',
    '\ue000',
    '\uffff',
    '\u{10000}',
    '\u{1f600}',
    'a\u{1f600}'
  ]

  it('compareUtf8() sorts by UTF-8 bytes, even where UTF-16 order differs', () => {
    const byBytes = [...strings].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
    expect([...strings].sort(compareUtf8)).to.deep.equal(byBytes)
    expect([...strings].sort()).to.not.deep.equal(byBytes)
  })

  it('compareUtf8() sorts a lone surrogate that stands for no byte, and leaves its rejection to the encoder', () => {
    expect(['\udd00', '\udc7f', 'a'].sort(compareUtf8)).to.deep.equal(['a', '\udc7f', '\udd00'])
  })

  it('sortedByKey() returns a sorted copy without modifying its input', () => {
    const map = new Map(strings.map((word, i) => [word, i]))
    const before = [...map.keys()]
    expect([...sortedByKey(map).keys()]).to.deep.equal([...strings].sort(compareUtf8))
    expect([...map.keys()]).to.deep.equal(before)
  })

  it('sortedByNumber() sorts keys numerically', () => {
    expect([
      ...sortedByNumber(
        new Map([
          [10, 'b'],
          [9, 'a']
        ])
      ).values()
    ]).to.deep.equal(['a', 'b'])
  })
})
