import { transfer } from '@cephwire/testing/api-rules'
import { expect } from 'chai'
import { SendBuffer } from '../src/send-buffer.js'

describe('SendBuffer', () => {
  it('a buffer that is transferred while it waits to be written is an error, and not a short frame', async () => {
    const data = new Uint8Array(100_000)
    const errors: Error[] = []
    const write = (): Promise<void> => Promise.resolve(transfer(data))
    const buffer = new SendBuffer({ write, onProgress: () => undefined, onError: error => errors.push(error) })
    buffer.enqueue([new Uint8Array(32), data])
    await buffer.written()
    expect(errors).to.have.lengthOf(1)
  })
})
