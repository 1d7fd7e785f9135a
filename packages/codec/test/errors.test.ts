import { inspect } from 'node:util'
import { runInNewContext } from 'node:vm'
import { expect } from 'chai'
import {
  CephError,
  CodecError,
  IncompatibleVersionError,
  LimitError,
  TrailingBytesError,
  TruncatedError
} from '@cephwire/codec'
import { isError } from '@cephwire/codec/internal'

describe('CephError', () => {
  it('CephError.isCephError() recognizes errors from a second copy of the package', () => {
    const fromAnotherCopy = Object.assign(new Error('x'), { cephError: true, code: 'ERR_CEPH_CODEC' })
    expect(CephError.isCephError(fromAnotherCopy)).to.equal(true)
    expect(CephError.isCephError(new CodecError('x'))).to.equal(true)
    for (const other of [new Error('x'), { cephError: true }, null, undefined, 'x']) {
      expect(CephError.isCephError(other)).to.equal(false)
    }
  })

  it('a CephError has a cause property only if a cause was given', () => {
    const cause = new Error('inner')
    expect(new CodecError('x', { cause }).cause).to.equal(cause)
    expect(new CodecError('x')).not.to.have.property('cause')
  })

  it('util.inspect() of a CephError omits undefined fields, which remain readable', () => {
    const error = new CodecError('x')
    expect(inspect(error)).to.include("code: 'ERR_CEPH_CODEC'").and.not.include('undefined')
    expect(error).to.have.property('offset', undefined)
    expect(inspect(new CodecError('x', { offset: 3 }))).to.include('offset: 3')
  })

  it('each CodecError subclass has its class name and a distinct code', () => {
    const errors = [
      new CodecError('x'),
      new TruncatedError('x'),
      new TrailingBytesError('x'),
      new LimitError('x'),
      new IncompatibleVersionError(9, 8, 7)
    ]
    expect(errors.map(error => [error.name, error.code])).to.deep.equal([
      ['CodecError', 'ERR_CEPH_CODEC'],
      ['TruncatedError', 'ERR_CEPH_CODEC_TRUNCATED'],
      ['TrailingBytesError', 'ERR_CEPH_CODEC_TRAILING_BYTES'],
      ['LimitError', 'ERR_CEPH_CODEC_LIMIT'],
      ['IncompatibleVersionError', 'ERR_CEPH_CODEC_INCOMPATIBLE_VERSION']
    ])
    for (const error of errors) expect(error).to.be.instanceOf(CodecError).and.instanceOf(CephError)
  })
})

describe('isError()', () => {
  it('isError() recognizes errors from another realm, as under Jest', () => {
    const foreign: unknown = runInNewContext("Object.assign(new TypeError('x'), { cephError: true })")
    expect(foreign).not.to.be.instanceOf(Error)
    expect(isError(foreign)).to.equal(true)
    expect(CephError.isCephError(foreign)).to.equal(true)
    for (const other of ['x', undefined, null, {}]) expect(isError(other)).to.equal(false)
  })
})

describe('CodecError', () => {
  it('CodecError reports the byte offset and the failing field in its message and as properties', () => {
    const error = new CodecError('Not so', { offset: 18, path: ['monmap', 'mons', '[2]', 'addrs', '[0]'] })
    expect(error.message).to.equal('Not so at offset 18 (monmap.mons[2].addrs[0])')
    expect(error).to.include({ offset: 18 })
    expect(error.path).to.deep.equal(['monmap', 'mons', '[2]', 'addrs', '[0]'])
  })

  it('the message of a CodecError mentions the byte offset and the field only if they are known', () => {
    expect(new CodecError('Not so').message).to.equal('Not so')
    expect(new CodecError('Not so', { offset: 0 }).message).to.equal('Not so at offset 0')
    expect(new CodecError('Not so', { path: ['epoch'] }).message).to.equal('Not so (epoch)')
  })
})

describe('IncompatibleVersionError', () => {
  it('IncompatibleVersionError reports struct_v, struct_compat and the supported version', () => {
    expect(new IncompatibleVersionError(9, 8, 7, { offset: 2 }))
      .to.include({ structV: 9, structCompat: 8, supported: 7 })
      .and.have.property('message')
      .that.equals('Encoding too new: struct_v 9 needs a decoder of version 8, this decoder supports 7 at offset 2')
  })
})
