import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { useFixture } from './support/fixture.js'

describe('the output of writes', () => {
  const f = useFixture()
  const LONG = 'x'.repeat(100)

  beforeEach(() => {
    f.cluster.objectClasses.set('test.store', input => ({ output: input, object: { data: Buffer.from(input) } }))
  })

  it('a write op has no reading steps, also inside mayFail()', async () => {
    const { pool } = await f.open()
    expect(pool.writeOp('a')).not.to.have.property('read')
    pool.writeOp('a').mayFail(op => {
      expect(op).not.to.have.property('listOmap')
      return op
    })
  })

  it('mayFail() refuses the steps of the other kind of op', async () => {
    const { pool } = await f.open()
    const [reading, writing] = [pool.readOp('a').read(), pool.writeOp('a').truncate(0)]
    expect(() => writing.mayFail(() => reading as never)).to.throw(TypeError, 'op.mayFail()')
    expect(() => reading.mayFail(() => writing as never)).to.throw(TypeError, 'op.mayFail()')
  })

  it('a class method with a long output writes, alone and in a write op, and returns no output', async () => {
    const { pool } = await f.open()
    const alone: Promise<unknown> = pool.exec('a', 'test', 'store', LONG, { writes: true })
    expect(await alone).to.equal(undefined)
    expect(await pool.writeOp('b').exec('test', 'store', LONG).run()).to.have.all.keys('version')
    expect([await f.stored('a'), await f.stored('b')]).to.deep.equal([LONG, LONG])
  })

  it('exec() with returnVec returns the output of a method that writes', async () => {
    const { pool } = await f.open()
    const options = { writes: true, returnVec: true, encoding: 'utf8' } as const
    expect(await pool.exec('a', 'test', 'store', 'short', options)).to.equal('short')
  })

  it('an encoding for a write without output is refused before anything is sent', async () => {
    const { pool } = await f.open()
    await rejection(pool.exec('a', 'test', 'store', 'x', { writes: true, encoding: 'utf8' }), TypeError)
    // @ts-expect-error: the step has no options
    expect(() => pool.writeOp('a').exec('test', 'store', 'x', 'utf8')).to.throw(TypeError, 'no output')
    expect(await rejection(pool.stat('a'))).to.include({ code: 'ENOENT' })
  })
})
