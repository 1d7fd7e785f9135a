import { expect } from 'chai'
import { faultsOfResult, publicMembers } from '../api-rules/inspect.js'

describe('the tests of the API conventions', () => {
  it('the API inspection finds inherited methods and getters, but no private members', () => {
    class Base {
      readonly #name = 'a'
      get name(): string {
        return this.#name
      }
    }
    class Derived extends Base {
      readonly id = 1
      read(): number {
        return this.id
      }
    }
    expect(publicMembers(new Derived())).to.have.members(['name', 'id', 'read'])
  })

  it('the API inspection finds a plain Uint8Array or a bigint size at any depth of a result', () => {
    const result = [
      { values: new Map([['a', new Uint8Array(1)]]), stat: { size: 1n, version: 1n }, data: Buffer.alloc(1) }
    ]
    expect(faultsOfResult(result, [])).to.deep.equal({
      faults: ['result.0.values.a is a Uint8Array, not a Buffer', 'result.0.stat.size is a bigint, not a number'],
      buffers: 1
    })
    expect(faultsOfResult(result, ['values', 'stat']).faults).to.deep.equal([])
  })
})
