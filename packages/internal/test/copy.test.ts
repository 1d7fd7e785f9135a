import { runInNewContext } from 'node:vm'
import { copyData, withDefaults } from '@cephwire/internal'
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

  it('copyData() keeps an object with a property that is not enumerable', () => {
    const env = Object.defineProperty({}, 'CEPH_ARGS', { value: '--id reader' })
    expect(copyData({ env }).env).to.equal(env)
  })

  it('copyData() copies a proxy with hidden flags that throws for a missing key, as the result of envalid does', () => {
    const target = Object.defineProperty({ CEPH_ARGS: '--id reader' }, 'isDev', { value: false })
    const env = new Proxy<Record<string | symbol, string>>(target, {
      get: (target, name) => target[name] ?? expect.fail(`${String(name)} was read`)
    })
    expect(copyData(env)['CEPH_CONF']).to.equal(undefined)
  })

  it('withDefaults() treats an undefined member as omitted', () => {
    expect(withDefaults({ a: 1, b: 2, c: 3 }, { a: 0, b: undefined })).to.deep.equal({ a: 0, b: 2, c: 3 })
  })
})
