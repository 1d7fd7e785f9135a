import { CodecError } from '@cephwire/codec'
import { expect } from 'chai'
import { outputsOf, timeoutCauseOf } from '../../src/objecter/op.js'
import type { MOSDOpReply } from '@cephwire/messages'
import type { Request } from '../../src/objecter/op.js'

describe('timeoutCauseOf()', () => {
  it('the timeout of an op in a backoff names the PG, and the command that says why it is inactive', () => {
    const op = { state: 'backoff', target: { osd: 2, pg: { pool: 4n, seed: 31 } }, session: { isConnected: true } }
    expect(timeoutCauseOf(op as never).hint).to.match(/^osd\.2 .* PG 4\.1f is probably inactive.*"ceph health detail"$/)
  })
})

describe('outputsOf()', () => {
  const steps = ['a', 'b'].map(name => ({ read: (output: Uint8Array) => name + Buffer.from(output).toString() }))
  const outputs = (lengths: readonly number[], data: string): readonly unknown[] => {
    const ops = lengths.map(payloadLen => ({ payloadLen }))
    return outputsOf(
      { steps } as unknown as Request,
      { result: 0, ops, rvals: [] } as unknown as MOSDOpReply,
      Buffer.from(data)
    )
  }

  it('outputsOf() splits the reply data among the steps by payload length', () => {
    expect(outputs([1, 3], '1234')).to.deep.equal(['a1', 'b234'])
  })

  it('outputsOf() throws CodecError if the output count or lengths do not match the reply data', () => {
    for (const [lengths, data] of [
      [[], ''],
      [[4], '1234'],
      [[1, 3], ''],
      [[1, 3], '12345']
    ] as const) {
      expect(() => outputs(lengths, data)).to.throw(CodecError, 'expected 2 in')
    }
  })
})
