import { Errno } from '@cephwire/codec'
import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { MonCommandError } from '../../src/errors.ts'
import { commandReplyOf } from '../../src/operations/command.ts'
import { checkedOkToStop } from '../../src/operations/ok-to-stop.ts'
import type { CommandFields } from '@cephwire/commands'
import type { CommandReply } from '../../src/operations/command.ts'

const NONE = 0x7fff_ffff
const DOWN_OSD = 9
const replyOf = async (json: unknown, r = 0, rs = ''): Promise<CommandReply> =>
  commandReplyOf({ r, rs }, Buffer.from(JSON.stringify(await json)), { prefix: 'x' })

/** Asks a manager that always agrees whether osd.0 may stop. With `max`, it adds osd.1. osd.9 is down. The pool needs two replicas. */
function okToStop(pg: object | undefined, more: object = {}): Promise<CommandReply> {
  const stats = { pg_stats: [{ pgid: '7.0', state: 'active+clean', avail_no_missing: [], ...pg }] }
  const askManager = ({ prefix, ids, max, osd, format }: CommandFields): Promise<CommandReply> => {
    if (format === 'table') return replyOf('| ok_to_stop |')
    if (prefix === 'osd ok-to-stop')
      return replyOf({ ok_to_stop: true, osds: max === undefined ? (ids as string[]).map(Number) : [0, 1] })
    if (osd === DOWN_OSD) return replyOf('', -Errno.EAGAIN, `osd ${DOWN_OSD} is not up`)
    return replyOf(stats, pg === undefined ? -Errno.EACCES : 0)
  }
  const command = { prefix: 'osd ok-to-stop', ids: ['0'], ...more }
  const askMonitors = (): Promise<CommandReply> => replyOf([{ pool_id: 7, min_size: 2 }])
  return checkedOkToStop(JSON.stringify(command), askManager(command), { askManager, askMonitors })
}

describe('A yes of osd ok-to-stop', () => {
  const degraded = { state: 'active+degraded', acting: [0, 1, 2] }
  const unsafe = [
    ['too few replicas are left', { acting: [0, 1] }, 'bad_become_inactive'],
    ['a shard has no OSD', { acting: [0, NONE, 2] }, 'bad_become_inactive'],
    ['a replica lacks objects', { ...degraded, avail_no_missing: ['0(0)', '1(1)'] }, 'bad_become_inactive'],
    ['the PG is not active', { state: 'activating', acting: [0, 1, 2] }, 'bad_already_inactive']
  ] as const
  for (const [why, pg, list] of unsafe) {
    it(`a yes of ok-to-stop becomes EBUSY with the PG in its report if ${why}`, async () => {
      const { code, output } = await rejection(okToStop(pg), MonCommandError)
      expect(code).to.equal('EBUSY')
      expect(JSON.parse(output.toString())).to.deep.include({ ok_to_stop: false, num_not_ok_pgs: 1, [list]: ['7.0'] })
    })
  }

  const safe = [
    ['enough replicas are left', { acting: [0, 1, 2] }],
    ['the OSD is only in the up set', { acting: [1] }],
    ['the OSD is the one that lacks objects', { ...degraded, avail_no_missing: ['1', '2'] }],
    ['the key may not list the PGs', undefined]
  ] as const
  for (const [why, pg] of safe) {
    it(`a yes of ok-to-stop stands if ${why}`, async () => {
      expect((await okToStop(pg)).json()).to.deep.equal({ ok_to_stop: true, osds: [0] })
    })
  }

  it('ok-to-stop of an OSD that is down succeeds, and the OSDs that are named with it are still checked', async () => {
    const pg = { acting: [0, 1] }
    expect((await okToStop(pg, { ids: [`${DOWN_OSD}`] })).json()).to.deep.include({ ok_to_stop: true })
    expect((await rejection(okToStop(pg, { ids: ['0', `${DOWN_OSD}`] }), MonCommandError)).code).to.equal('EBUSY')
  })

  it('ok-to-stop with a format other than JSON is checked, and returns the output in that format', async () => {
    expect((await okToStop({ acting: [0, 1, 2] }, { format: 'table' })).text()).to.include('| ok_to_stop |')
    expect((await rejection(okToStop({ acting: [0, 1] }, { format: 'table' }), MonCommandError)).code).to.equal('EBUSY')
  })

  it('ok-to-stop with max returns only the named OSDs if those that the manager has added are unsafe', async () => {
    expect((await okToStop({ acting: [0, 1, 2] }, { max: 2 })).json()).to.deep.include({ osds: [0] })
  })

  for (const output of ['', 'fine', '{"ok_to_stop":true}']) {
    it(`a yes of ok-to-stop from a test's handler stands if its output is '${output}'`, async () => {
      const reply = commandReplyOf({ r: 0, rs: '' }, Buffer.from(output), { prefix: 'x' })
      const ask = (): Promise<CommandReply> => Promise.resolve(reply)
      const json = JSON.stringify({ prefix: 'osd ok-to-stop', ids: ['0'] })
      expect(await checkedOkToStop(json, ask(), { askManager: ask, askMonitors: ask })).to.equal(reply)
    })
  }
})
