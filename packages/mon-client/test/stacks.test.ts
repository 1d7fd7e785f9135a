import { monCommand } from '@cephwire/messages'
import { expect } from 'chai'
import { MonClientClosedError, MonCommandError, MonOutcomeUnknownError, MonTimeoutError } from '../src/errors.js'
import { ack, FakeClient, settle } from './support/fake-client.js'
import type { CephError } from '@cephwire/codec'
import type { MonClient } from '../src/client.js'

/** What a caller sees: an error's stack has a line of the function that asked, and its name and message before that. */
async function expectMyLine(
  kind: abstract new (...args: never[]) => CephError,
  ask: () => Promise<unknown>,
  happen: () => Promise<void>
): Promise<void> {
  async function myFunction(): Promise<void> {
    await ask()
  }
  const outcome = myFunction().then(
    () => undefined,
    (error: unknown) => error
  )
  await settle()
  await happen()
  const error = await outcome
  expect(error).to.be.instanceOf(kind)
  const { stack, message } = error as Error
  expect(stack).to.include(message)
  expect(stack).to.match(/at (async )?myFunction \(.*stacks\.test\.ts:\d+:\d+\)/)
}

describe('The stack of an error', () => {
  let fake: FakeClient
  let client: MonClient

  beforeEach(async () => {
    fake = await FakeClient.open()
    client = fake.client
  })
  afterEach(() => client.destroy())

  it('has a line of the caller when a command is refused', () =>
    expectMyLine(
      MonCommandError,
      () => client.command('osd dump'),
      () => fake.receive(ack(fake.sent(monCommand.type)[0]!.tid, 'no', -1))
    ))

  it('has it when the session is lost, and when the client is closed', async () => {
    await expectMyLine(
      MonOutcomeUnknownError,
      () => client.command('compact', { resend: false }),
      () => fake.lose()
    )
    await expectMyLine(
      MonClientClosedError,
      () => client.command('x'),
      () => client.destroy()
    )
  })

  it('has it when the client is closed while something of several steps is done', () =>
    expectMyLine(
      MonClientClosedError,
      () => client.waitForMap('osdmap', 9),
      () => client.destroy()
    ))

  const calls: Readonly<Record<string, () => Promise<unknown>>> = {
    command: () => client.command('x', { timeout: 100 }),
    getVersion: () => client.getVersion('osdmap', { timeout: 100 }),
    statfs: () => client.statfs({ timeout: 100 }),
    poolStats: () => client.getPoolStats(['x'], { timeout: 100 }),
    'pools.create': () => client.pools.create('x', { timeout: 100 }),
    getOsdMaps: () => client.getOsdMaps(1, 2, { timeout: 100 }),
    log: () => client.log('x', { timeout: 100 }),
    blocklistAdd: () => client.blocklistAdd('10.0.0.1:0/1', { timeout: 100 }),
    waitForMap: () => client.waitForMap('osdmap', 9, { timeout: 100 })
  }
  for (const [name, call] of Object.entries(calls)) {
    it(`has it when ${name}() has no answer in time`, () =>
      expectMyLine(MonTimeoutError, call, () => fake.clock.advance(100)))
  }
})
