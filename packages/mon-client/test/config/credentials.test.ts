import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { inspect } from 'node:util'
import { KeyringError, parseKey } from '@cephwire/auth'
import { ownTime } from '@cephwire/tools/own-time'
import { expect } from 'chai'
import { loadCredentials, RenewedCredentials } from '../../src/config/credentials.js'
import { inlineKey } from '../../src/config/key-source.js'
import { ConfigError } from '../../src/errors.js'
import { temporaryDirectory } from '../real-tools.js'
import { expectNoSecret, rejection } from '../support/canary.js'
import type { Credentials } from '../../src/config/credentials.js'
import type { KeySource } from '../../src/config/key-source.js'
import type { AuthMethod } from '../../src/config/resolve-config.js'

const KEY = 'AQDjuAJrD1s3MxAADSnFKqHL0TfhVv6KvUjAZQ=='
const OTHER = 'AQBzV/5iAAAAABAAgkBl0HnIYdaM5Wk0cKVvgg=='
const section = (entity: string, key: string): string => `[${entity}]\n\tkey = ${key}\n`

describe('loadCredentials()', () => {
  const temporary = temporaryDirectory()
  const write = (name: string, text: string): string => {
    writeFileSync(temporary(name), text)
    return temporary(name)
  }
  const load = (
    keySource: KeySource,
    authMethods: readonly AuthMethod[] = ['cephx', 'none'],
    asked = 'default'
  ): Promise<Credentials> =>
    loadCredentials({
      entity: { type: 'client', id: 'admin', name: 'client.admin' },
      keySource,
      authMethods,
      sources: { authMethods: asked }
    })
  const keyring = (...paths: string[]): KeySource => ({ kind: 'keyring', paths })
  const failure = async (keySource: KeySource): Promise<Error> => {
    const taken = ownTime()
    const error = await rejection(load(keySource))
    expect(taken()).to.be.lessThan(500)
    expectNoSecret(error, KEY)
    expect(error).to.satisfy((e: unknown) => e instanceof KeyringError || e instanceof ConfigError)
    return error
  }

  it('takes the first keyring that exists', async () => {
    const paths = [temporary('none'), write('first', section('client.admin', KEY)), write('second', 'nonsense')]
    const { key, methods, entity } = await load(keyring(...paths))
    expect(key!.toBase64()).to.equal(KEY)
    expect(methods).to.deep.equal(['cephx'])
    expect(entity).to.include({ id: 'admin' })
  })

  it('goes on behind a keyring that it cannot open, and names that one if there is no other', async () => {
    // Root opens every file, but not this path.
    const closed = `${write('file', '')}/keyring`
    const { key } = await load(keyring(closed, write('open', section('client.admin', KEY))))
    expect(key!.toBase64()).to.equal(KEY)
    expect(await failure(keyring(closed, temporary('none')))).to.include({ file: closed })
  })

  it('does not look further when the first that exists lacks the entity, and names those that are there', async () => {
    const first = write('lacks', section('client.other', OTHER))
    const error = await failure(keyring(first, write('has', section('client.admin', KEY))))
    expect(error.message).to.include('client.admin').and.include(first).and.include('client.other')
  })

  it('says what a file is that was given as the other kind', async () => {
    const keyfile = await failure({ kind: 'keyfile', path: write('keyring', section('client.admin', KEY)) })
    expect(keyfile.message).to.include('This is a keyring, not a key alone: give its path as the option keyring')
    const alone = await failure(keyring(write('keyfile', KEY)))
    expect(alone.message).to.include('This is a key alone, not a keyring: give its path as the option keyfile')
  })

  it('does not print a key that was given for a path', async () => {
    for (const source of [keyring(KEY), { kind: 'keyfile', path: KEY } as const]) {
      expect((await failure(source)).message).to.include('takes a path, not the key or the text of a keyring')
    }
  })

  it('names the files that it looked for when there is none', async () => {
    const error = await failure(keyring(temporary('x'), temporary('y')))
    expect(error).to.be.instanceOf(KeyringError)
    expect(error.message).to.include(temporary('x')).and.include(temporary('y'))
  })

  for (const [what, text, line] of [
    ['bad base64', section('client.admin', '!!!'), 2],
    ['a key that is cut short', `\n# x\n${section('client.admin', KEY.slice(0, 20))}`, 4],
    ['no section', `key = ${KEY}\n`, 1],
    ['an unknown type of key', section('client.admin', `CQ${KEY.slice(2)}`), 2]
  ] as const) {
    it(`names the line of ${what}`, async () => {
      const error = await failure(keyring(write('malformed', text)))
      expect(error).to.be.instanceOf(KeyringError)
      expect(error).to.include({ line, file: temporary('malformed') })
    })
  }

  it('reads a keyfile, with white space around the key', async () => {
    const path = write('keyfile', `\n  ${KEY}\n\n`)
    expect((await load({ kind: 'keyfile', path })).key!.toBase64()).to.equal(KEY)
    expect((await failure({ kind: 'keyfile', path: write('empty', '\n') })).message).to.include('empty')
    expect(await failure({ kind: 'keyfile', path: temporary('missing') })).to.be.instanceOf(ConfigError)
  })

  it('takes the key itself', async () => {
    const credentials = await load(inlineKey(KEY))
    expect(credentials.key!.toBase64()).to.equal(KEY)
    expect(inspect(credentials, { depth: 9, showHidden: true })).not.to.include(KEY)
    expect(await failure(inlineKey('AQ=='))).to.be.instanceOf(KeyringError)
  })

  it('refuses a directory, a FIFO and a file that is too large, at once', async function () {
    mkdirSync(temporary('directory'))
    expect((await failure(keyring(temporary('directory')))).message).to.include('is a directory')
    expect((await failure(keyring(write('large', ' '.repeat(1024 * 1024 + 1))))).message).to.include('larger than')
    if (spawnSync('mkfifo', [temporary('fifo')]).status !== 0) this.skip()
    expect((await failure(keyring(temporary('fifo')))).message).to.include('not a regular file')
  })

  it('does without a key only where the configuration names the method none', async () => {
    const none = keyring(temporary('none'))
    expect(await rejection(load(none))).to.be.instanceOf(KeyringError)
    expect(await load(none, ['cephx', 'none'], 'ceph.conf')).to.deep.include({ key: undefined, methods: ['none'] })
    expect(await load(none, ['none'], 'ceph.conf')).to.deep.include({ key: undefined, methods: ['none'] })
  })

  it('does not do without a key that is there and cannot be used', async () => {
    const malformed = keyring(write('bad', section('client.admin', '!!!')))
    expect(await rejection(load(malformed, ['cephx', 'none'], 'ceph.conf'))).to.be.instanceOf(KeyringError)
  })

  it('keeps the order of the methods that the configuration names', async () => {
    const { methods } = await load(inlineKey(KEY), ['none', 'cephx'], 'ceph.conf')
    expect(methods).to.deep.equal(['none', 'cephx'])
  })
})

describe('RenewedCredentials', () => {
  const of = (key: string): Credentials => ({
    entity: { type: 8, id: 'admin' },
    key: parseKey(key),
    methods: ['cephx']
  })
  let reads: number
  let file: () => Credentials
  let credentials: RenewedCredentials

  beforeEach(() => {
    reads = 0
    file = () => of(OTHER)
    credentials = new RenewedCredentials(of(KEY), () => {
      reads++
      return Promise.resolve().then(() => file())
    })
  })

  it('reads nothing before the key is refused, then takes the other one', async () => {
    expect([credentials.key!.toBase64(), reads]).to.deep.equal([KEY, 0])
    expect(await credentials.renew(credentials.key, 0)).to.equal(true)
    expect([credentials.key!.toBase64(), reads]).to.deep.equal([OTHER, 1])
  })

  it('reads once for all attempts that the same key was refused to', async () => {
    const { key } = credentials
    expect(await Promise.all([credentials.renew(key, 0), credentials.renew(key, 0)])).to.deep.equal([true, true])
    expect(await credentials.renew(key, 1)).to.equal(true)
    expect(reads).to.equal(1)
  })

  it('keeps a key that has not changed, and reads it once in a second at most', async () => {
    file = () => of(KEY)
    const { key } = credentials
    const renewed = []
    for (const now of [0, 1, 999, 1000, 1001]) renewed.push(await credentials.renew(key, now))
    expect(renewed).to.deep.equal([false, false, false, false, false])
    expect([credentials.key, reads]).to.deep.equal([key, 2])
  })

  it('keeps the key where the file cannot be read, or has none', async () => {
    file = () => {
      throw new KeyringError('half written')
    }
    expect(await credentials.renew(credentials.key, 0)).to.equal(false)
    file = () => ({ ...of(KEY), key: undefined, methods: ['none'] })
    expect(await credentials.renew(credentials.key, 1000)).to.equal(false)
    expect([credentials.key!.toBase64(), reads]).to.deep.equal([KEY, 2])
  })
})
