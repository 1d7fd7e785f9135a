import { expect } from 'chai'
import { terminalSvg } from '@cephwire/testing/screens'

describe('terminalSvg()', () => {
  it('terminalSvg() draws each run of text in its column and colour', () => {
    const svg = terminalSvg(['a <b>   \x1b[1;31mc\x1b[0m d', ''], 20)
    const pieces = [...svg.matchAll(/<tspan x="([\d.]+)" textLength="([\d.]+)"(?: class="([^"]*)")?>(.*?)<\/tspan>/g)]
    expect(pieces.map(([, ...groups]) => groups)).to.deep.equal([
      ['16', '42', undefined, 'a &lt;b&gt;'],
      ['83.2', '8.4', 'b c1', 'c'],
      ['100', '8.4', undefined, 'd']
    ])
  })

  it('terminalSvg() carries a style over to the next line, as tmux output requires', () => {
    expect(terminalSvg(['\x1b[2ma', 'b'], 20)).to.match(/class="d">a<[^]*class="d">b</)
  })

  it('terminalSvg() throws on an unknown SGR code', () => {
    expect(() => terminalSvg(['\x1b[7mx'], 80)).to.throw('graphic rendition 7')
  })
})
