import { decodeFront, monCommand, poolOp } from '@cephwire/messages'
import { expect } from 'chai'
import { MonCommandError, MonOutcomeUnknownError, MonTimeoutError } from '../../src/errors.js'
import { rejection } from '../support/canary.js'
import { ack, FakeClient, settle } from '../support/fake-client.js'
import { received } from '../support/monmaps.js'
import type { PoolRef } from '../../src/requests/named-pools.js'
import type { PoolOps } from '../../src/requests/pools.js'

interface Sent {
  readonly prefix: string
  readonly [argument: string]: unknown
}

const data = { pool_id: 4, pool_name: 'data', pool_snaps: [{ name: 'monday' }], options: {} }

describe('Pools and their snapshots', () => {
  let fake: FakeClient

  beforeEach(async () => {
    fake = await FakeClient.open()
  })
  afterEach(async () => {
    await fake.client.destroy()
    expect(fake.clock.sleepers).to.equal(0)
  })

  const commands = (): readonly Sent[] =>
    fake.sent(monCommand.type).map(message => JSON.parse(decodeFront(monCommand, received(message)).cmd[0]!) as Sent)
  /** Answers the last command with a status, or with output as JSON. */
  const answer = async (prefix: string, what: unknown): Promise<void> => {
    await settle()
    expect(commands().at(-1)!.prefix).to.equal(prefix)
    const { tid } = fake.sent(monCommand.type).at(-1)!
    const isStatus = typeof what === 'string'
    const output = isStatus ? {} : { data: Buffer.from(JSON.stringify(what)) }
    await fake.receive({ ...ack(tid, isStatus ? what : ''), ...output })
  }
  const pools = (): PoolOps => fake.client.pools

  const inVain = [
    ['a snapshot whose name is in use', 'EEXIST', () => pools().createSnapshot(4, 'monday')],
    ['a snapshot that is missing', 'ENOENT', () => pools().removeSnapshot(4, 'friday')],
    ['a pool whose name is in use', 'EEXIST', () => pools().create('data')],
    ['a pool that is missing', 'ENOENT', () => pools().delete(5)],
    ['a snapshot of a pool that is missing', 'ENOENT', () => pools().createSnapshot(5, 'friday')]
  ] as const
  for (const [what, code, change] of inVain) {
    it(`are not changed for ${what}: ${code}`, async () => {
      const changing = rejection(change(), MonCommandError)
      await answer('osd pool ls', [data])
      expect(await changing).to.include({ code })
      expect(commands()).to.have.lengthOf(1)
    })
  }

  const numbered = [data, { ...data, pool_id: 7, pool_name: '4' }]
  const byId: Readonly<Record<string, (pool: PoolRef) => Promise<unknown>>> = {
    delete: pool => pools().delete(pool),
    createSelfManagedSnapshot: pool => pools().createSelfManagedSnapshot(pool),
    removeSelfManagedSnapshot: pool => pools().removeSelfManagedSnapshot(pool, 2n)
  }
  const byName: typeof byId = {
    createSnapshot: pool => pools().createSnapshot(pool, 'friday'),
    removeSnapshot: pool => pools().removeSnapshot(pool, 'monday')
  }
  for (const [method, call] of Object.entries({ ...byId, ...byName })) {
    it(`take a string of digits for the pool's name, not its id: ${method}()`, async () => {
      call('4').catch(() => undefined)
      await answer('osd pool ls', numbered)
      if (method in byName) expect(commands().at(-1)).to.include({ pool: '4' })
      else expect(fake.sent(poolOp.type).map(sent => decodeFront(poolOp, received(sent)).pool)).to.deep.equal([7])
      const missing = rejection(call('7'), MonCommandError)
      await answer('osd pool ls', numbered)
      expect((await missing).message).to.include("ENOENT: there is no pool named '7'")
    })

    it(`refuse a value that would only convert to a pool id: ${method}()`, async () => {
      for (const pool of [true, null, undefined, [4], 4.5, NaN]) await rejection(call(pool as never), TypeError)
      for (const pool of [-1, 2 ** 32 + 4, 2n ** 32n + 4n]) await rejection(call(pool), RangeError)
      expect([...commands(), ...fake.sent(poolOp.type)]).to.deep.equal([])
    })
  }

  it('say which of two clients has taken a snapshot', async () => {
    const first = pools().createSnapshot(4, 'friday')
    await answer('osd pool ls', [data])
    expect(commands().at(-1)).to.deep.equal({ prefix: 'osd pool mksnap', pool: 'data', snap: 'friday' })
    await answer('osd pool mksnap', 'created pool data snap friday')
    expect(await first).to.deep.equal({ epoch: 0 })

    const second = rejection(pools().createSnapshot(4, 'friday'), MonCommandError)
    await answer('osd pool ls', [data])
    await answer('osd pool mksnap', 'pool data snap friday already exists')
    await answer('quorum_status', { quorum_age: 60 })
    expect(await second).to.include({ code: 'EEXIST', status: 'pool data snap friday already exists' })
  })

  it('say which of two clients has deleted a snapshot', async () => {
    const deleting = rejection(pools().removeSnapshot(4, 'monday'), MonCommandError)
    await answer('osd pool ls', [data])
    await answer('osd pool rmsnap', 'already removed pool data snap monday')
    await answer('quorum_status', { quorum_age: 60 })
    expect(await deleting).to.include({ code: 'ENOENT' })
  })

  for (const resend of [undefined, false]) {
    const outcome = resend === false ? 'unknown with `resend: false`' : 'a success'
    it(`take a snapshot that was there after an election for their own: ${outcome}`, async () => {
      const taking = pools()
        .createSnapshot(4, 'friday', { resend })
        .catch((error: unknown) => error)
      await answer('osd pool ls', [data])
      await fake.clock.advance(5000)
      await answer('osd pool mksnap', 'pool data snap friday already exists')
      await answer('quorum_status', { quorum_age: 2 })
      if (resend === false) expect(await taking).to.be.an.instanceOf(MonOutcomeUnknownError)
      else expect(await taking).to.deep.equal({ epoch: 0 })
    })
  }

  it('take a snapshot for their own that is there when the request goes again', async () => {
    const taking = pools().createSnapshot(4, 'friday')
    await answer('osd pool ls', [data])
    await fake.lose()
    await answer('osd pool mksnap', 'pool data snap friday already exists')
    expect(await taking).to.deep.equal({ epoch: 0 })
  })

  for (const isOurs of [true, false]) {
    it(`find out who has created a pool by what it has: ${isOurs ? 'this client' : 'another one'}`, async () => {
      const creating = pools()
        .create('new')
        .catch((error: unknown) => error)
      await answer('osd pool ls', [data])
      const { target_size_bytes: mark, ...sent } = commands().at(-1)!
      expect(sent).to.deep.equal({
        prefix: 'osd pool create',
        pool: 'new',
        pool_type: 'replicated',
        yes_i_really_mean_it: true
      })
      // Both get the same answer.
      await answer('osd pool create', "pool 'new' created")
      const options = { target_size_bytes: isOurs ? mark : Number(mark) + 1 }
      await answer('osd pool ls', [data, { ...data, pool_id: 5, pool_name: 'new', options }])
      if (isOurs) await answer('osd pool set', 'set pool 5 target_size_bytes to 0')
      else expect(await creating).to.include({ code: 'EEXIST' })
      if (isOurs) expect(await creating).to.deep.equal({ epoch: 0 })
    })
  }

  it('are created with a rule by its number', async () => {
    const creating = rejection(pools().create('new', { crushRule: 2 }))
    await answer('osd pool ls', [data])
    await answer('osd crush rule dump', [{ rule_id: 2, rule_name: 'ssd' }])
    expect(commands().at(-1)).to.include({ prefix: 'osd pool create', rule: 'ssd' })
    await fake.client.destroy()
    await creating
  })

  for (const isSent of [false, true]) {
    it(`have one deadline for all steps, and say whether something ${isSent ? 'may' : 'cannot'} have changed`, async () => {
      const taking = rejection(pools().createSnapshot(4, 'friday', { timeout: 5000 }), MonTimeoutError)
      await fake.clock.advance(3000)
      if (isSent) await answer('osd pool ls', [data])
      await fake.clock.advance(2000)
      expect(await taking).to.include({ operation: 'pool mksnap', timeout: 5000, mayHaveExecuted: isSent })
    })
  }
})
