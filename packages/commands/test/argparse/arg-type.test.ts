import { expect } from 'chai'
import { commandToJson } from '@cephwire/commands/internal/cli'

describe('commandToJson()', () => {
  it('commandToJson() keeps 64-bit integers exact and writes floats with a fraction', () => {
    const command = new Map<string, string | bigint | number | boolean>([
      ['prefix', 'x'],
      ['id', 18446744073709551615n],
      ['weight', 1],
      ['ratio', 0.5],
      ['large', 1e21],
      ['yes', true]
    ])
    expect(commandToJson(command)).to.equal(
      '{"prefix": "x", "id": 18446744073709551615, "weight": 1.0, "ratio": 0.5, "large": 1e+21, "yes": true}'
    )
  })

  it('commandToJson() serializes an argument named __proto__ as an ordinary field', () => {
    expect(commandToJson(new Map([['__proto__', 'x']]))).to.equal('{"__proto__": "x"}')
  })
})
