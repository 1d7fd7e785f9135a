import { expect } from 'chai'
import { ConfigError } from '../src/errors.js'
import { defaultMonClientOptions, kernelHuntingOptions, parseConfigEntity, verifyOptions } from '../src/options.js'
import type { MonClientOptions } from '../src/options.js'

describe('verifyOptions()', () => {
  it('takes none, the defaults, and no limits', () => {
    for (const options of [
      {},
      defaultMonClientOptions,
      { connectTimeout: 0, commandTimeout: 0, hunting: { parallel: 0 } },
      { hunting: kernelHuntingOptions },
      { hunting: { jitter: 1, wholeInterval: true }, targetRank: 0 },
      { features: 0n },
      { features: 2n ** 64n - 1n }
    ]) {
      expect(() => verifyOptions(options)).not.to.throw()
    }
  })

  const nonsense: readonly (readonly [options: unknown, option: string])[] = [
    [{ connectTimeout: -1 }, 'connectTimeout'],
    [{ commandTimeout: Number.NaN }, 'commandTimeout'],
    [{ connectTimeout: Number.POSITIVE_INFINITY }, 'connectTimeout'],
    [{ connectTimeout: '10' }, 'connectTimeout'],
    [{ msMode: 'fast' }, 'msMode'],
    [{ key: 'AQSECRET==', keyring: '/k' }, 'key'],
    [{ keyfile: '/f', keyring: '/k' }, 'keyfile'],
    [{ key: '' }, 'key'],
    [{ monHost: ['10.0.0.1'] }, 'monHost'],
    [{ name: 'admin' }, 'name'],
    [{ fsid: 'x' }, 'fsid'],
    [{ hunting: { interval: 0 } }, 'hunting.interval'],
    [{ hunting: { parallel: 1.5 } }, 'hunting.parallel'],
    [{ hunting: { backoff: 0.5 } }, 'hunting.backoff'],
    [{ hunting: { minMultiple: 11 } }, 'hunting.minMultiple'],
    [{ keepalive: { timeout: 0 } }, 'keepalive.timeout'],
    [{ hunting: { jitter: -0.1 } }, 'hunting.jitter'],
    [{ hunting: { jitter: 1.1 } }, 'hunting.jitter'],
    [{ hunting: { jitter: Number.NaN } }, 'hunting.jitter'],
    [{ targetRank: -1 }, 'targetRank'],
    [{ targetRank: 1.5 }, 'targetRank'],
    [{ targetRank: '1' }, 'targetRank'],
    [{ features: 1 }, 'features'],
    [{ features: '1' }, 'features'],
    [{ dial: 'tcp' }, 'dial'],
    [{ env: { CEPH_ARGS: 5 } }, 'env'],
    [{ config: { fsid: 1 } }, 'config.fsid'],
    [{ monhost: '10.0.0.1' }, 'monhost'],
    [{ hunting: { paralel: 1 } }, 'hunting.paralel'],
    [{ limits: { maxFrontbytes: 1 } }, 'limits.maxFrontbytes'],
    [{ signal: {} }, 'signal'],
    ['10.0.0.1', 'options']
  ]
  for (const [options, option] of nonsense) {
    it(`refuses ${JSON.stringify(options).replace('AQSECRET==', '…')}`, () => {
      let error: unknown
      try {
        verifyOptions(options as MonClientOptions)
      } catch (caught) {
        error = caught
      }
      expect(error).to.be.an('error').and.include({ option })
      expect((error as Error).name).to.be.oneOf(['TypeError', 'RangeError'])
      expect((error as Error).message).not.to.contain('SECRET')
    })
  }

  it('names the option that was meant', () => {
    const options = { monhost: '10.0.0.1' } as MonClientOptions
    expect(() => verifyOptions(options)).to.throw(
      TypeError,
      /^connect\(\): option monhost: unknown, did you mean monHost\?$/
    )
  })

  it('leaves options of Ceph alone that this client does not use', () => {
    expect(() =>
      verifyOptions({ config: { debug_ms: '1', 'mon host': '10.0.0.1', osd_pool_default_size: '3' } })
    ).not.to.throw()
  })

  it('refuses features of less than none and of more than 64 bits', () => {
    for (const features of [-1n, 2n ** 64n]) {
      expect(() => verifyOptions({ features })).to.throw(RangeError, 'option features: expected a bigint of 64 bits')
    }
  })
})

describe('kernelHuntingOptions', () => {
  it('tries one monitor at a time, for twice as long after each round', () => {
    expect(kernelHuntingOptions).to.include({ interval: 3000, parallel: 1, backoff: 2, wholeInterval: true })
    expect(Object.isFrozen(kernelHuntingOptions)).to.equal(true)
  })

  it('says something of each option that there is', () => {
    expect(Object.keys(kernelHuntingOptions).sort()).to.deep.equal(Object.keys(defaultMonClientOptions.hunting).sort())
  })
})

describe('parseConfigEntity()', () => {
  it('takes a name apart at its first dot', () => {
    expect(parseConfigEntity('client.rgw.a', 'options')).to.deep.equal({
      type: 'client',
      id: 'rgw.a',
      name: 'client.rgw.a'
    })
  })

  it('knows the name that all monitors share', () => {
    expect(parseConfigEntity('mon.', 'options')).to.deep.equal({ type: 'mon', id: '', name: 'mon.' })
  })

  for (const name of [
    'admin',
    'client.',
    '.admin',
    '',
    'user.x',
    'client.a b',
    'client.\x1b[31m',
    `client.${'x'.repeat(1000)}`
  ]) {
    it(`refuses ${JSON.stringify(name.slice(0, 20))}`, () => {
      expect(() => parseConfigEntity(name, 'CEPH_ARGS')).to.throw(ConfigError, '(CEPH_ARGS)')
    })
  }

  it('prints no control characters', () => {
    expect(() => parseConfigEntity('client.\x1b[31m', 'options')).to.throw(TypeError, '"client.\\u001b[31m"')
  })
})
