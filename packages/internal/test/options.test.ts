import { inspect } from 'node:util'
import { checkOptions, nearName, readOptions, wrongOption } from '@cephwire/internal'
import { withGetters } from '@cephwire/testing/api-rules'
import { expect } from 'chai'

const kinds = {
  monHost: 'string',
  timeout: 'number',
  pool: 'integer',
  signal: 'signal',
  dial: 'function',
  anything: 'any',
  mode: ['secure', 'crc'],
  hunting: { interval: 'number' }
} as const

describe('wrongOption()', () => {
  it('wrongOption() accepts options that are valid or undefined', () => {
    const signal = { throwIfAborted: () => undefined }
    const options = {
      monHost: 'a',
      timeout: 0,
      pool: 3n,
      signal,
      dial: () => undefined,
      anything: null,
      mode: 'crc',
      hunting: {}
    }
    expect(wrongOption(options, kinds)).to.equal(undefined)
    expect(wrongOption({ monHost: undefined, hunting: undefined, other: undefined }, kinds)).to.equal(undefined)
  })

  it('wrongOption() reports the first unknown option, whether or not it resembles a known name', () => {
    expect(wrongOption({ client: 1, TimeOut: 1 }, kinds)).to.include({ option: 'client' })
    expect(wrongOption({ TimeOut: 1, client: 1 }, kinds)).to.include({ option: 'TimeOut' })
  })

  const wrong: readonly (readonly [options: unknown, option: string, message: string])[] = [
    [{ monhost: 'a' }, 'monhost', 'unknown, did you mean monHost?'],
    [{ constructor: 'a' }, 'constructor', 'unknown, expected one of monHost, timeout, '],
    [{ pool: 1.5 }, 'pool', 'expected a whole number of at least 0, not 1.5'],
    [{ hunting: { Interval: 3 } }, 'hunting.Interval', 'unknown, did you mean interval?'],
    [
      { hunting: { interval: '3' } },
      'hunting.interval',
      'expected a finite number of at least 0, not a value of type string'
    ],
    [{ hunting: 3 }, 'hunting', 'expected an object, not 3'],
    [{ monHost: ['a'] }, 'monHost', 'expected a string, not an array'],
    [{ monHost: null }, 'monHost', 'expected a string, not null'],
    [{ timeout: Infinity }, 'timeout', 'expected a finite number of at least 0, not Infinity'],
    [{ timeout: -1 }, 'timeout', 'not -1'],
    [{ signal: new AbortController() }, 'signal', 'expected an AbortSignal'],
    [{ mode: 'fast' }, 'mode', 'expected one of secure, crc'],
    ['10.0.0.1', 'options', 'expected an object, not a value of type string'],
    [null, 'options', 'expected an object, not null']
  ]
  for (const [options, option, message] of wrong) {
    it(`wrongOption() reports the option ${option} as invalid, given ${inspect(options, { depth: 1, breakLength: Infinity })}`, () => {
      const found = wrongOption(options, kinds)
      expect(found).to.include({ option })
      expect(found!.message).to.include(message)
    })
  }
})

describe('nearName()', () => {
  const known = ['conf', 'monHost', 'connectTimeout', 'key', 'keyring']

  for (const name of ['monhost', 'mon_host', 'mon-host', 'MONHOST', 'monHosts', 'mnHost', 'monHots', 'monHist']) {
    it(`nearName() suggests monHost for the misspelling ${name}`, () => {
      expect(nearName(name, known)).to.equal('monHost')
    })
  }

  it('nearName() suggests nothing for an unrelated word or several typos', () => {
    for (const name of ['host', 'mnHots', 'x', '']) expect(nearName(name, known)).to.equal(undefined)
  })
})

describe('checkOptions()', () => {
  const readKinds = { length: 'size', encoding: 'encoding', signal: 'signal' } as const
  const check = (options: unknown) => () => checkOptions(options, readKinds, 'pool.read')

  it('checkOptions() accepts omitted options and valid values', () => {
    for (const options of [undefined, {}, { length: 0, encoding: 'utf8' }, { encoding: null }]) {
      expect(check(options)).not.to.throw()
    }
  })

  const invalid = [
    [{ lenght: 1 }, TypeError, 'ERR_INVALID_ARG_VALUE', 'pool.read(): option lenght: unknown, did you mean length?'],
    [{ size: 1 }, TypeError, 'ERR_INVALID_ARG_VALUE', 'expected one of length, encoding, signal'],
    [Object.create({ inherited: 1 }) as object, TypeError, 'ERR_INVALID_ARG_VALUE', 'option inherited: unknown'],
    [{ length: '1' }, TypeError, 'ERR_INVALID_ARG_TYPE', 'not a value of type string'],
    [{ length: 1n }, TypeError, 'ERR_INVALID_ARG_TYPE', 'not 1n'],
    [{ length: -1 }, RangeError, 'ERR_OUT_OF_RANGE', 'not -1'],
    [{ length: NaN }, RangeError, 'ERR_OUT_OF_RANGE', 'not NaN'],
    [{ encoding: 'ebcdic' }, TypeError, 'ERR_INVALID_ARG_TYPE', "an encoding such as 'utf8'"],
    [100, TypeError, 'ERR_INVALID_ARG_TYPE', 'options: expected an object, not 100'],
    [[], TypeError, 'ERR_INVALID_ARG_TYPE', 'not an array'],
    [Buffer.alloc(0), TypeError, 'ERR_INVALID_ARG_TYPE', 'not bytes'],
    [new ArrayBuffer(1), TypeError, 'ERR_INVALID_ARG_TYPE', 'options object, not bytes'],
    [new Map([['length', 1]]), TypeError, 'ERR_INVALID_ARG_TYPE', 'not a Map'],
    [Promise.resolve({}), TypeError, 'ERR_INVALID_ARG_TYPE', 'not a Promise'],
    [new Date(), TypeError, 'ERR_INVALID_ARG_TYPE', 'not a Date'],
    [new AbortController().signal, TypeError, 'ERR_INVALID_ARG_TYPE', 'pass { signal }']
  ] as const
  for (const [options, type, code, message] of invalid) {
    it(`checkOptions() throws a ${type.name} for invalid options, with "${message}" in the message`, () => {
      expect(check(options)).to.throw(type, message).with.property('code', code)
    })
  }

  it('checkOptions() redacts a secret key that is passed as an option name', () => {
    const key = 'AQAAAAAAAAAAABAAMDEyMzQ1Njc4OWFiY2RlZg=='
    expect(check({ [key]: true }))
      .to.throw(TypeError)
      .with.property('message')
      .that.does.not.include(key.slice(16, 28))
  })
})

describe('options that a spread would miss', () => {
  const shapes: Record<string, (values: Record<string, unknown>) => object> = {
    'getters of a class': withGetters,
    'getters of a class with a string tag': values =>
      Object.defineProperty(withGetters(values), Symbol.toStringTag, { value: 'Settings' }),
    inherited: values => Object.create(values) as object,
    'not enumerable': values =>
      Object.entries(values).reduce((object, [name, value]) => Object.defineProperty(object, name, { value }), {}),
    'behind a proxy with only a get trap': values => new Proxy({}, { get: (_, name) => values[name as string] })
  }

  for (const [shape, make] of Object.entries(shapes)) {
    it(`readOptions() returns a plain copy of options that are ${shape}, also if they are nested`, () => {
      const options = make({ monHost: 'a', hunting: make({ interval: 1 }) })
      expect(readOptions(options, kinds, 'connect')).to.deep.equal({ monHost: 'a', hunting: { interval: 1 } })
    })

    it(`readOptions() and checkOptions() validate options that are ${shape}`, () => {
      for (const validate of [readOptions, checkOptions]) {
        expect(() => validate(make({ mode: 'secur' }), kinds, 'connect')).to.throw(TypeError, 'option mode')
        expect(() => validate({ hunting: make({ interval: -1 }) }, kinds, 'connect')).to.throw(RangeError)
      }
    })
  }

  it('readOptions() leaves the other getters and methods of a class alone, and binds a method that is an option', () => {
    class Settings {
      readonly #host = 'a'
      timeout = 1
      get database(): never {
        throw new Error('not configured')
      }
      reload(): void {
        this.timeout = 9
      }
      dial(): string {
        return this.#host
      }
    }
    const settings = new Settings()
    const copy = readOptions(settings, kinds, 'connect')
    settings.reload()
    expect(copy).to.have.all.keys('timeout', 'dial')
    expect([copy.timeout, copy.dial()]).to.deep.equal([1, 'a'])
  })

  it('readOptions() throws the error of a getter that is an option, and refuses an inherited option that is unknown', () => {
    class Settings {
      get monHost(): never {
        throw new Error('not configured')
      }
    }
    expect(() => readOptions(new Settings(), kinds, 'connect')).to.throw('not configured')
    expect(() => readOptions(Object.create({ timeot: 1 }) as object, kinds, 'connect')).to.throw(
      'did you mean timeout?'
    )
  })

  it('readOptions() takes a frozen object, and a proxy that throws or returns null for a name that it lacks', () => {
    const strict: ProxyHandler<object> = {
      get(target, name) {
        if (typeof name === 'string' && !(name in target)) throw new ReferenceError(name)
        return Reflect.get(target, name) as unknown
      }
    }
    const frozen = Object.freeze({ timeout: 1 })
    const lenient = new Proxy<object>(frozen, { get: (target, name): unknown => Reflect.get(target, name) ?? null })
    for (const options of [frozen, lenient, new Proxy(frozen, strict), new Proxy(withGetters(frozen), strict)]) {
      expect(readOptions(options, kinds, 'connect')).to.deep.equal({ timeout: 1 })
    }
  })

  it('a record is refused if an enumeration would miss one of its entries', () => {
    const read = (config: object): object => readOptions({ config }, { config: 'record' }, 'connect').config
    const values = { ms_mode: 'secure' }
    const hidden = ['getters of a class', 'inherited', 'not enumerable'].map(shape => shapes[shape]!(values))
    for (const config of [...hidden, new Map(Object.entries(values))]) {
      expect(() => read(config)).to.throw(TypeError, 'option config: expected a plain object')
    }
    class Config {
      ms_mode = 'secure'
      describe(): string {
        return this.ms_mode
      }
    }
    for (const config of [new Config(), Object.assign(Object.create(null) as object, values), new Proxy(values, {})]) {
      expect({ ...read(config) }).to.deep.equal(values)
    }
  })

  it('a record with a hidden number, or an inherited boolean or array, is refused', () => {
    const hidden = [
      shapes['not enumerable']!({ a: 1 }),
      shapes['inherited']!({ a: false }),
      shapes['inherited']!({ a: [] })
    ]
    for (const config of hidden) {
      expect(() => readOptions({ config }, { config: 'record' }, 'connect')).to.throw(TypeError, 'a plain object')
    }
  })

  for (const [origin, helpers] of Object.entries({
    'node-config': { util: {}, get: () => undefined },
    envalid: { isDev: false },
    'Vue 2': { __ob__: {} },
    'a transpiled module': { __esModule: true }
  })) {
    it(`a record with the hidden helpers of ${origin} is copied without them`, () => {
      const config = Object.assign(shapes['not enumerable']!(helpers), { ms_mode: 'secure' })
      const copy = readOptions({ config }, { config: 'record' }, 'connect').config
      expect(Object.getOwnPropertyNames(copy)).to.deep.equal(['ms_mode'])
    })
  }
})
