import { runInNewContext } from 'node:vm'
import { copyData, copyOptions, withDefaults } from '@cephwire/internal'
import { sharedMutable } from '@cephwire/testing/api-rules'
import { expect } from 'chai'

describe('copies of arguments', () => {
  it('copyData() copies nested arrays, collections, dates, URLs and objects of any realm or of a class without methods', () => {
    class Command {
      readonly prefix = 'status'
    }
    const data = { list: [{ a: [1] }], map: new Map([['a', [1]]]), set: new Set([1]), at: new Date(1) }
    expect(copyData(data)).to.deep.equal(data)
    const all = [data, new URL('file:///a'), new Command(), runInNewContext('({ a: [1] })') as unknown]
    expect(sharedMutable(copyData(all), all)).to.deep.equal([])
  })

  it('copyData() keeps bytes, and objects that have methods or only private fields', () => {
    class Hidden {
      readonly #value = 1
      static valueOf = (hidden: Hidden): number => hidden.#value
    }
    const iterable = {
      *[Symbol.iterator]() {
        yield 1
      }
    }
    for (const kept of [
      Buffer.alloc(1),
      new ArrayBuffer(1),
      AbortSignal.abort(),
      { now: () => 0 },
      iterable,
      new Hidden()
    ]) {
      expect(copyData({ kept }).kept).to.equal(kept)
    }
  })

  it('copyData() ends on a circular structure', () => {
    const circular: Record<string, unknown> = {}
    circular['self'] = circular
    expect(copyData(circular)).not.to.equal(circular)
  })

  it('copyOptions() reads inherited options and getters, also from a copy, and does not turn them into unknown options', () => {
    class Options {
      #timeout = 1
      offset = 2
      get timeout(): number {
        return this.#timeout
      }
      change(): void {
        this.#timeout = this.offset = 9
      }
    }
    const options = new Options()
    const copy = copyOptions(copyOptions(options))
    options.change()
    expect([copy.timeout, copy.offset, Object.keys(copy)]).to.deep.equal([1, 2, ['offset']])
    expect({ ...copyOptions(Object.create({ timeout: 3 }) as object) }).to.deep.equal({ timeout: 3 })
  })

  it('withDefaults() treats an undefined member as omitted', () => {
    expect(withDefaults({ a: 1, b: 2, c: 3 }, { a: 0, b: undefined })).to.deep.equal({ a: 0, b: 2, c: 3 })
  })
})
