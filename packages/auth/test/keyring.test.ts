import { thrown } from '@cephwire/testing/async'
import { ownTime } from '@cephwire/testing/time'
import { expect } from 'chai'
import { AuthError, CryptoKey, CryptoKeyType, Keyring, KeyringError, parseAuthEntity, parseKey } from '@cephwire/auth'

const admin = parseAuthEntity('client.admin')
const tester = parseAuthEntity('client.tester')

/** A keyring written by `ceph-authtool` 20.2.4, with throwaway keys. `PACIFIC` was written by 16.2.15. */
const TENTACLE = `[client.tester]
	key = AgDjuAJrB5CPLiAAG9X6/OtTagulCSapXNHioXz3NXK5QlLMwOsM/lYoUcI=
	caps mon = "allow r"
	caps osd = "allow rw pool=\\"x\\""
[osd.0]
	key = AQDjuAJrLw1KMBAA4pALcV1Y1egZXcRruvGGxg==
`
const PACIFIC = `[client.tester]
	key = AQDjuAJrD1s3MxAADSnFKqHL0TfhVv6KvUjAZQ==
	caps mon = "allow command \\"osd pool create\\" with x=\\"1\\"; allow r"
`
const KEY = 'AQDjuAJrD1s3MxAADSnFKqHL0TfhVv6KvUjAZQ=='
const OTHER = 'AQDjuAJrLw1KMBAA4pALcV1Y1egZXcRruvGGxg=='

const base64 = (hex: string): string => Buffer.from(hex.replaceAll(' ', ''), 'hex').toString('base64')
const section = (...lines: string[]): string => ['[client.admin]', ...lines].join('\n')

describe('Keyring.parse() on ceph-authtool output', () => {
  it('Keyring.parse() reads aes and aes256k keys written by ceph-authtool', () => {
    const keyring = Keyring.parse(TENTACLE)
    expect(keyring.entities()).to.deep.equal([tester, parseAuthEntity('osd.0')])
    expect(keyring.get(tester)!.typeName).to.equal('aes256k')
    expect(keyring.get(tester)!.toBase64()).to.equal('AgDjuAJrB5CPLiAAG9X6/OtTagulCSapXNHioXz3NXK5QlLMwOsM/lYoUcI=')
    expect(keyring.get(parseAuthEntity('osd.0'))!.typeName).to.equal('aes')
    expect(keyring.warnings).to.deep.equal([])
  })

  it('Keyring.parse() reads caps with escaped quotes written by ceph-authtool', () => {
    expect([...Keyring.parse(TENTACLE).caps(tester)]).to.deep.equal([
      ['mon', 'allow r'],
      ['osd', 'allow rw pool="x"']
    ])
    expect([...Keyring.parse(PACIFIC).caps(tester).values()]).to.deep.equal([
      'allow command "osd pool create" with x="1"; allow r'
    ])
    expect([...Keyring.parse(PACIFIC).caps(admin)]).to.deep.equal([])
  })
})

describe('Keyring.parse()', () => {
  const reads = (title: string, text: string | Uint8Array): void => {
    it(`Keyring.parse() reads the key from a keyring with ${title}`, () => {
      expect(Keyring.parse(text).require(admin).toBase64()).to.equal(KEY)
    })
  }
  reads('CRLF line endings', section(`key = ${KEY}`, '').replaceAll('\n', '\r\n'))
  reads('CR line endings', `# one\n${section(`key = ${KEY.slice(0, 20)}\\`, KEY.slice(20), '')}`.replaceAll('\n', '\r'))
  reads('a double-quoted value', section(`key = "${KEY}"`))
  reads('a single-quoted value', section(`key='${KEY}' # comment`))
  reads('comments', `# one\n; two\n\n${section(`  # three`, `key = ${KEY} ; four`)}`)
  reads('comments that are not preceded by a space', `[client.admin]#x\nkey=${KEY};x`)
  reads('a byte order mark', `\ufeff${section(`key = ${KEY}`)}`)
  reads('no trailing newline', section(`key = ${KEY}`))
  reads('extra whitespace', `\t [ client.admin ] \t\n\n \t key\t=\t ${KEY} \t\n`)
  reads('a backslash continuation', section(`key = ${KEY.slice(0, 20)}\\`, KEY.slice(20)))
  reads('its content passed as a Uint8Array', new TextEncoder().encode(section(`key = ${KEY}`)))
  reads('the ignored auid and pending_key fields', section('auid = 0', `key = ${KEY}`, `pending_key = ${OTHER}`))
  reads('two key entries, of which the last wins', section(`key = ${OTHER}`, `key = ${KEY}`))
  reads('a [global] section', `[global]\nfsid = x\n${section(`key = ${KEY}`)}`)

  it('Keyring.parse() ignores trailing bytes after an encoded key', () => {
    const longer = Buffer.concat([Buffer.from(KEY, 'base64'), Buffer.from('abc')]).toString('base64')
    expect(
      Keyring.parse(section(`key = ${longer}`))
        .require(admin)
        .toBase64()
    ).to.equal(KEY)
  })

  it('Keyring.parse() accepts an empty file as a keyring without keys, as Ceph does', () => {
    for (const text of ['', '# nothing\n']) {
      const error = thrown(() => Keyring.parse(text).require(admin), KeyringError)
      expect(error.message).to.equal('No key for client.admin in the keyring; found: no keys at all')
      expect(error.missingEntity).to.equal('client.admin')
    }
  })

  it('Keyring.parse() treats underscores in entry names as spaces', () => {
    expect([...Keyring.parse(section('caps_mon = allow r')).caps(admin)]).to.deep.equal([['mon', 'allow r']])
  })

  it('Keyring.parse() lets a duplicate section override the first and adds a warning', () => {
    const keyring = Keyring.parse(`${section(`key = ${OTHER}`)}\n${section(`key = ${KEY}`)}`)
    expect(keyring.require(admin).toBase64()).to.equal(KEY)
    expect(keyring.warnings).to.deep.equal(['[client.admin] on line 3 overrides the one on line 1'])
  })

  it('Keyring.parse() skips a section whose name only Ceph accepts, with a warning that does not quote the name', () => {
    for (const name of ['client.John Doe', 'client.', 'mgr.my host', `mds.${'a'.repeat(256)}`, `client.x ${OTHER}`]) {
      const keyring = Keyring.parse(`${section(`key = ${KEY}`)}\n[${name}]\nkey = ${OTHER}\n[osd.0]\nkey = ${OTHER}`)
      expect(keyring.entities()).to.deep.equal([admin, parseAuthEntity('osd.0')])
      expect(keyring.require(admin).toBase64()).to.equal(KEY)
      expect(keyring.warnings).to.deep.equal([
        'The [section] on line 3 is skipped: its name is not a supported entity name'
      ])
    }
  })

  it('the error for a missing key gives the line of a section that was skipped for a mistyped name', () => {
    expect(() => Keyring.parse(`[client. admin]\nkey = ${KEY}`).require(admin)).to.throw(
      KeyringError,
      'line 1 is skipped'
    )
  })

  it("Keyring.parse() does not modify the caller's buffer", () => {
    const bytes = new TextEncoder().encode(section(`key = ${KEY}`))
    const before = bytes.slice()
    Keyring.parse(bytes)
    expect(bytes).to.deep.equal(before)
  })

  const bad: readonly (readonly [string, string | Uint8Array, number | undefined, string])[] = [
    ['an invalid base64 character', section(`key = ${KEY.slice(0, -3)}!==`), 2, 'The key is not valid base64'],
    ['base64 of an invalid length', section(`key = ${KEY.slice(0, -1)}`), 2, 'The key is not valid base64'],
    ['base64 padding in the middle of the key', section('key = AQ==AQ=='), 2, 'The key is not valid base64'],
    ['an empty key', section('key ='), 2, 'The key is empty'],
    ['a key of one byte', section('key = AQ=='), 2, 'The key is truncated: 1 bytes'],
    [
      'a truncated key',
      section(`key = ${KEY.slice(0, 32)}`),
      2,
      'The key is truncated: expected 16 secret bytes, found 12'
    ],
    [
      'key type 9',
      section(`key = ${base64(`0900 ${'00'.repeat(8)} 1000 ${'11'.repeat(16)}`)}`),
      2,
      'Unknown key type 9'
    ],
    [
      'key length 15',
      section(`key = ${base64(`0100 ${'00'.repeat(8)} 0f00 ${'11'.repeat(15)}`)}`),
      2,
      'Invalid secret length 15 for key type 1'
    ],
    [
      'key length 0xffff',
      section(`key = ${base64(`0100 ${'00'.repeat(8)} ffff ${'11'.repeat(16)}`)}`),
      2,
      'The key is truncated: expected 65535 secret bytes, found 16'
    ],
    [
      'key type 0',
      section(`key = ${base64(`000001${'00'.repeat(9)}`)}`),
      2,
      'Key type 0 (none) cannot be used to authenticate'
    ],
    ['300 random bytes', Uint8Array.from({ length: 300 }, (_, i) => (i * 167 + 89) & 0xff), undefined, ''],
    ['an entry before the first section', `key = ${KEY}`, 1, 'Entry before the first [section]'],
    ['a bare key', KEY, 1, 'Expected a keyring but found a bare key: pass this path as the keyfile option'],
    [
      'a doubly base64-encoded key',
      section(`key = ${btoa(KEY)}`),
      2,
      'The key is encoded in base64 twice: decode it once'
    ],
    ['a key that runs into the next section', section(`key = ${KEY}[client.b]`), 2, 'The key is not valid base64'],
    ['a bare key in a section', section(KEY), 2, 'Unknown entry: expected key or caps'],
    ['an unpadded bare key in a section', section(KEY.replaceAll('=', '')), 2, 'Expected a [section] or NAME = VALUE'],
    ['a key as the section name', `[${KEY}]`, 1, 'The [section] name is not a valid entity name'],
    ['a section of an unknown type', '[clint.admin]', 1, 'The [section] name is not a valid entity name'],
    ['an unterminated section header', `# x\n[client.admin\nkey = ${KEY}`, 2, 'Section without a closing ]'],
    ['text after a section header', '[client.admin] x', 1, 'Unexpected text after the closing ]'],
    ['an unterminated quote', section(`key = "${KEY}`), 2, 'Value without a closing quote'],
    ['text after a closing quote', section(`key = "${KEY}" x`), 2, 'Unexpected text after the closing quote'],
    ['invalid UTF-8', Uint8Array.of(0x5b, 0xff, 0x5d), 1, 'Invalid UTF-8'],
    ['a bad line after a continuation', section('caps mon = a\\', ' b', 'x'), 4, 'Expected a [section] or NAME = VALUE']
  ]
  for (const [title, text, line, reason] of bad) {
    it(`Keyring.parse() rejects ${title} with the location and reason, without leaking the key`, () => {
      const error = thrown(() => Keyring.parse(text, { file: '/etc/ceph/keyring' }), KeyringError)
      expect(error).to.be.instanceOf(KeyringError)
      expect(error.file).to.equal('/etc/ceph/keyring')
      if (line !== undefined) {
        expect(error.line).to.equal(line)
        expect(error.message).to.equal(`/etc/ceph/keyring:${line}: ${reason}`)
      }
      for (const secret of [KEY, OTHER]) expect(error.stack).not.to.include(secret.slice(0, 16))
    })
  }

  it('Keyring.parse() rejects input over 1 MiB', () => {
    expect(() => Keyring.parse(new Uint8Array(1_048_577))).to.throw(KeyringError, 'over the limit')
  })

  it('Keyring.parse() handles very long lines and a million lines within 2 s', () => {
    const taken = ownTime()
    for (const text of ['[', '[client.admin]\n' + 'key'.repeat(300_000)]) {
      expect(() => Keyring.parse(text)).to.throw(KeyringError)
    }
    for (const text of ['\\\n'.repeat(500_000), '\n'.repeat(1_000_000), ' '.repeat(1_000_000)]) {
      expect(Keyring.parse(text).entities()).to.deep.equal([])
    }
    expect(taken()).to.be.below(2000)
  })
})

describe('Keyring#require()', () => {
  it('Keyring.require() lists the entities that have a key in its error', () => {
    const keyring = Keyring.parse(`[client.other]\nkey = ${KEY}\n[client.empty]\n`, { file: 'k' })
    expect(() => keyring.require(admin)).to.throw(
      KeyringError,
      'k: No key for client.admin in the keyring; found: client.other'
    )
    expect(() => keyring.require(parseAuthEntity('client.empty'))).to.throw(
      KeyringError,
      'k:3: No key for client.empty in the keyring; found: client.other'
    )
    expect(() => Keyring.parse('[client.empty]').require(admin)).to.throw(KeyringError, 'found: no keys at all')
  })

  it('for an unknown entity, Keyring.get() returns undefined and require() throws', () => {
    const keyring = Keyring.parse(section(`key = ${KEY}`))
    expect(keyring.get(tester)).to.equal(undefined)
    expect(() => keyring.require(tester)).to.throw(AuthError)
  })
})

describe('parseKey()', () => {
  it('parseKey() parses the output of toBase64() and ignores surrounding whitespace', () => {
    for (const type of [CryptoKeyType.Aes, CryptoKeyType.Aes256k]) {
      const key = CryptoKey.generate(type)
      expect(parseKey(` ${key.toBase64()}\r\n`).equals(key)).to.equal(true)
      expect(parseKey(Buffer.from(key.toBase64())).equals(key)).to.equal(true)
    }
  })

  it('parseKey() includes the given file name in its error', () => {
    expect(() => parseKey('x', { file: 'keyfile' })).to.throw(KeyringError, 'keyfile: The key is not valid base64')
    expect(() => parseKey('x')).to.throw(KeyringError, /^The key is not valid base64$/)
  })
})

describe('a keyring that ceph-authtool has rewritten', () => {
  it('an entity with the empty key has no key, and the other keys can be used', () => {
    const keyring = Keyring.parse(`[client.other]\nkey = AAAAAAAAAAAAAAAA\n[client.admin]\nkey = ${KEY}`)
    expect(keyring.entities().map(entity => keyring.get(entity) !== undefined)).to.deep.equal([false, true])
  })
})

describe('parsers as callbacks', () => {
  it('Keyring.parse() and parseKey() can be the callback of map()', () => {
    // oxlint-disable-next-line typescript/unbound-method -- parse() does not use `this`
    expect([TENTACLE].map(Keyring.parse)[0]).to.be.instanceOf(Keyring)
    expect([/key = (\S+)/.exec(TENTACLE)![1]!].map(parseKey)[0]!.typeName).to.equal('aes256k')
  })
})

describe('several keys of one entity in a keyring', () => {
  it('Keyring.parse() takes a valid key that follows an invalid one, in the same section or in an appended one', () => {
    for (const first of ['key = \n[client.admin]', 'key = [client.admin]', 'key = AQ==']) {
      expect(Keyring.parse(`[client.admin]\n${first}\nkey = ${KEY}\n`).require(admin).toBase64()).to.equal(KEY)
    }
  })

  it('Keyring.parse() throws for an invalid key that is the last of its entity, and names its line', () => {
    const error = thrown(() =>
      Keyring.parse(`[client.admin]\nkey = ${KEY}\nkey = AQ==\n[client.tester]\nkey = ${OTHER}\n`)
    )
    expect(error).to.be.instanceOf(KeyringError).and.to.include({ line: 3 })
  })
})
