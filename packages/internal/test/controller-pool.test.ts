import { expect } from 'chai'
import { ControllerPool } from '../src/controller-pool.js'

describe('the pool of AbortControllers', () => {
  it('a released controller goes to one later op only', () => {
    const pool = new ControllerPool()
    const first = pool.acquire()
    pool.release(first)
    expect(pool.acquire()).to.equal(first)
    expect(pool.acquire()).not.to.equal(first)
  })

  it('a controller that was aborted while its op succeeded is not reused', () => {
    const pool = new ControllerPool()
    const first = pool.acquire()
    first.abort()
    pool.release(first)
    expect(pool.acquire().signal.aborted).to.equal(false)
  })
})
