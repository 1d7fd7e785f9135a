import { ConMode } from '@cephwire/messenger'
import type { Connection, Message, OutgoingMessage } from '@cephwire/messenger'

/** An in-memory Connection: the test injects incoming messages and inspects the sent ones. */
export class FakeConnection {
  readonly sent: OutgoingMessage[] = []
  state: 'ready' | 'closed' = 'ready'
  readonly protocol: Connection['protocol'] = 'msgr2.1'
  readonly conMode = ConMode.Secure
  readonly roundTrip = undefined
  readonly globalId = 4242n
  readonly bufferedBytes = 0
  lastActivity = 0
  /** Whether the peer acknowledges KEEPALIVE2. */
  alive = true
  /** Returns the immediate reply to a sent message, or undefined for none. */
  answer: (message: OutgoingMessage) => Message | undefined = () => undefined
  readonly #waiting: Message[] = []
  #pendingRead: { resolve: (result: IteratorResult<Message>) => void; reject: (error: Error) => void } | undefined
  #error: Error | undefined

  /** This fake, typed as a Connection for the code under test. */
  get asConnection(): Connection {
    return this as unknown as Connection
  }

  send(message: OutgoingMessage): void {
    if (this.state === 'closed') throw new Error('The fake connection is closed')
    this.sent.push(message)
    const answer = this.answer(message)
    if (answer !== undefined) this.receive(answer)
  }

  keepalive2(): Promise<number> {
    return this.alive ? Promise.resolve(1) : new Promise(() => undefined)
  }

  receive(...messages: readonly Message[]): void {
    for (const message of messages) {
      const read = this.#pendingRead
      this.#pendingRead = undefined
      if (read === undefined) this.#waiting.push(message)
      else read.resolve({ value: message, done: false })
    }
  }

  destroy(cause?: Error): void {
    if (this.state === 'closed') return
    this.state = 'closed'
    this.#error = cause
    const read = this.#pendingRead
    this.#pendingRead = undefined
    if (cause === undefined) read?.resolve({ value: undefined, done: true })
    else read?.reject(cause)
  }

  flushed(): Promise<void> {
    return Promise.resolve()
  }

  close(): Promise<void> {
    this.destroy()
    return Promise.resolve()
  }

  next(): Promise<IteratorResult<Message>> {
    const message = this.#waiting.shift()
    if (message !== undefined) return Promise.resolve({ value: message, done: false })
    if (this.state === 'closed') {
      return this.#error === undefined ? Promise.resolve({ value: undefined, done: true }) : Promise.reject(this.#error)
    }
    return new Promise((resolve, reject) => (this.#pendingRead = { resolve, reject }))
  }

  async forEach(take: (message: Message) => unknown): Promise<void> {
    for (let next = await this.next(); next.done !== true; next = await this.next()) await take(next.value)
  }

  [Symbol.asyncIterator](): this {
    return this
  }
}
