import { expect } from 'chai'
import { Queue } from '../src/queue.js'
import { failure } from './failure.js'

interface Message {
  readonly seq: bigint
}
const message = (seq: number): Message => ({ seq: BigInt(seq) })

const END = { value: undefined, done: true }

describe('Queue', () => {
  it('hands messages out in order, whoever comes first', async () => {
    const queue = new Queue<Message>()
    queue.push(message(1))
    const taken = [queue.next(), queue.next()]
    expect((await taken[0]!).value).to.include({ seq: 1n })
    queue.push(message(2))
    queue.push(message(3))
    expect((await taken[1]!).value).to.include({ seq: 2n })
    expect((await queue.next()).value).to.include({ seq: 3n })
  })

  it('says how many wait, and hands each to who counts them', async () => {
    const taken: bigint[] = []
    const queue = new Queue<Message>(({ seq }) => taken.push(seq))
    queue.push(message(1))
    queue.push(message(2))
    expect(queue.length).to.equal(2)
    await queue.next()
    expect(queue.length).to.equal(1)
    queue.clear()
    expect(queue.length).to.equal(0)
    expect(taken).to.deep.equal([1n])
  })

  it('ends behind what it holds, and takes nothing more', async () => {
    const queue = new Queue<Message>()
    queue.push(message(1))
    queue.end(undefined)
    queue.push(message(2))
    expect((await queue.next()).value).to.include({ seq: 1n })
    expect(await queue.next()).to.deep.equal(END)
    expect(await queue.next()).to.deep.equal(END)
  })

  it('hands its error out once, to who waits', async () => {
    const queue = new Queue<Message>()
    const waiting = failure(queue.next())
    const error = new Error('over')
    queue.end(error)
    queue.end(new Error('again'))
    expect(await waiting).to.equal(error)
    expect(await queue.next()).to.deep.equal(END)
  })

  it('hands its error out once, to who comes', async () => {
    const queue = new Queue<Message>()
    const error = new Error('over')
    queue.end(error)
    expect(await failure(queue.next())).to.equal(error)
    expect(await queue.next()).to.deep.equal(END)
  })

  it('refuses a second taker', async () => {
    const queue = new Queue<Message>()
    const waiting = queue.next()
    expect(await failure(queue.next())).to.be.instanceOf(TypeError)
    queue.end(undefined)
    await waiting
  })

  it('keeps order over many', async () => {
    const queue = new Queue<Message>()
    for (let seq = 1; seq <= 5000; seq++) queue.push(message(seq))
    for (let seq = 1; seq <= 5000; seq++) expect((await queue.next()).value).to.include({ seq: BigInt(seq) })
  })
})
