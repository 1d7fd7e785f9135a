import { expect } from 'chai'
import { ArgumentSpy } from '@cephwire/testing/api-rules/arguments'
import { faultsOfResult, publicMembers, sharedMutable } from '@cephwire/testing/api-rules/inspect'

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

  it('the argument spy reports a read after the call has returned, at any depth, and no read during the call', async () => {
    const spy = new ArgumentSpy()
    await spy.watch(async (options: { early: number; nested: { late: number }; at: Date }) => {
      const { early, nested, at } = options
      await Promise.resolve()
      return early + nested.late + at.getTime()
    })({ early: 1, nested: { late: 2 }, at: new Date(0) })
    expect([...spy.lateReads]).to.deep.equal(['arguments[0].nested.late', 'arguments[0].at'])
  })

  it('the API inspection finds a mutable object that two values share, but no frozen one', () => {
    const shared = { map: Object.freeze(new Map()), list: [], frozen: Object.freeze([]) }
    expect(sharedMutable({ ...shared, own: [] }, { ...shared, own: [] })).to.deep.equal(['value.map', 'value.list'])
  })
})
