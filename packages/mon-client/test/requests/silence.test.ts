import { AuthMethodRejectedError } from '@cephwire/auth'
import { ConnectionFaultError } from '@cephwire/messenger'
import { expect } from 'chai'
import { FsidMismatchError, MonSessionError } from '../../src/errors.js'
import { explainSilence } from '../../src/requests/silence.js'
import type { MonHuntAttempt } from '../../src/errors.js'
import type { SilenceHints } from '../../src/requests/request.js'
import type { Findings, RequestFacts, TimeoutCause, Standing } from '../../src/requests/silence.js'

const [A, B] = ['v2:10.0.0.1:3300/0', 'v2:10.0.0.1:3301/0']

const request = (hints: SilenceHints = {}, attempts = 1): RequestFacts => ({ what: 'x', hints, attempts })
const findings = (init: Partial<Findings> = {}): Findings => ({
  status: { name: 'a', state: 'leader' },
  ...init
})

describe('explainSilence()', () => {
  describe('with a session', () => {
    const explain = (hints: SilenceHints, found?: Findings): TimeoutCause | undefined =>
      explainSilence(request(hints), { monitor: 'a', attempts: [], findings: found })

    it('knows nothing where nothing was asked and nothing is known of the request', () => {
      expect(explain({})).to.equal(undefined)
    })

    it('speaks of a monitor that answers no ping', () => {
      expect(explain({}, findings({ status: undefined }))).to.deep.equal({
        reason: 'stalled',
        hint: 'mon.a keeps the connection and does not answer a ping either: it hangs, or large packets are lost on the way (check the MTU)'
      })
    })

    it('speaks of the quorum, whatever else may be the matter', () => {
      const hints = { caps: 'mon r' }
      for (const state of ['probing', 'electing', 'synchronizing', 'shutdown', 'undefined']) {
        expect(explain(hints, findings({ status: { name: 'b', state } }))).to.deep.equal({
          reason: 'no-quorum',
          hint: `the monitors have no quorum: mon.b is ${state}`
        })
      }
    })

    it('speaks of a name that monitors do not know, whether they were asked or not', () => {
      const hints = { unknownName: { name: 'crushmap', known: ['monmap', 'osdmap'] } }
      const silence = { reason: 'unknown-name', hint: 'monitors do not know crushmap, they know monmap, osdmap' }
      expect(explain(hints)).to.deep.equal(silence)
      expect(explain(hints, findings())).to.deep.equal(silence)
    })

    it('speaks of caps, and of what else makes monitors silent in the same way', () => {
      const hint = 'monitors do not answer it to a client without the caps "mon r"'
      expect(explain({ caps: 'mon r' })).to.deep.equal({ reason: 'caps', hint })
      expect(explain({ caps: 'mon r', otherwise: 'there is no pool 9' }, findings())).to.deep.equal({
        reason: 'caps',
        hint: `${hint}, or there is no pool 9`
      })
    })

    it('is left with a monitor that may need longer', () => {
      for (const state of ['leader', 'peon']) {
        expect(explain({}, findings({ status: { name: 'a', state } }))).to.deep.equal({
          reason: 'slow',
          hint: 'mon.a is in the quorum and answers a ping: it may need longer'
        })
      }
    })
  })

  describe('without a session', () => {
    const explain = (attempts: readonly MonHuntAttempt[], init: Partial<Standing> & { sent?: number } = {}): unknown =>
      explainSilence(request({ caps: 'mon r' }, init.sent ?? 1), {
        monitor: undefined,
        findings: undefined,
        ...init,
        attempts
      })
    const refused = { addr: A, error: new Error('ECONNREFUSED') }
    const silentIn = (phase: string, addr = B): MonHuntAttempt => ({
      addr,
      error: new MonSessionError('No session within 3000 ms', { phase })
    })

    it('tells a request that was sent from one that was not, with the last attempt', () => {
      expect(explain([{ addr: B, error: new Error('EPIPE') }, refused])).to.deep.equal({
        reason: 'session-lost',
        hint: `its session was lost, and no monitor gives another: ${A}: ECONNREFUSED`
      })
      expect(explain([refused], { sent: 0 })).to.deep.equal({
        reason: 'no-session',
        hint: `no monitor gives a session: ${A}: ECONNREFUSED`
      })
      expect(explain([])).to.deep.equal({
        reason: 'session-lost',
        hint: 'its session was lost, and no monitor gives another'
      })
      expect(explain([{ addr: A, error: 'text' }], { sent: 0 })).to.deep.equal({
        reason: 'no-session',
        hint: 'no monitor gives a session'
      })
    })

    it('speaks of the quorum when a monitor takes connections and lets nobody in', () => {
      for (const phase of ['AUTH_CONNECTING', 'MAUTH', 'MONMAP']) {
        expect(explain([silentIn(phase), refused])).to.deep.equal({
          reason: 'no-quorum',
          hint: `the monitors have no quorum: ${B} takes connections and lets nobody in`
        })
      }
      const closed = new ConnectionFaultError('The peer closed the connection', { peer: B, phase: 'AUTH_CONNECTING' })
      expect(explain([{ addr: B, error: closed }])).to.have.property('reason', 'no-quorum')
      for (const phase of ['CONNECTING', 'BANNER_CONNECTING', 'HELLO_CONNECTING']) {
        expect(explain([silentIn(phase)])).to.have.property('reason', 'session-lost')
      }
    })

    it('speaks of large packets when a monitor answers until its first large answer is due', () => {
      for (const phase of ['AUTH_CONNECTING_MORE', 'MAUTH_MORE']) {
        expect(explain([silentIn(phase), refused])).to.deep.equal({
          reason: 'packets-lost',
          hint: `${B} stops in the middle of its answers: perhaps large packets are lost on the way (check the MTU)`
        })
      }
    })

    it('speaks of the quorum when a monitor says so itself', () => {
      expect(explain([refused], { findings: findings({ status: { name: 'b', state: 'electing' } }) })).to.deep.equal({
        reason: 'no-quorum',
        hint: 'the monitors have no quorum: mon.b is electing'
      })
      expect(explain([refused], { findings: findings() })).to.have.property('reason', 'session-lost')
    })

    it('speaks of a refused key where that is the last that a monitor has said', () => {
      const refusal = (result: number): Error => new AuthMethodRejectedError({ method: 2, result })
      const error = refusal(-13)
      const found = findings({ status: { name: 'b', state: 'electing' } })
      expect(explain([{ addr: A, error }, silentIn('MONMAP')], { findings: found })).to.deep.equal({
        reason: 'refused',
        hint: `${A}: ${error.message}`,
        cause: error
      })
      expect(explain([{ addr: A, error }, refused])).to.have.property('reason', 'session-lost')
      expect(explain([{ addr: A, error: refusal(-11) }])).to.have.property('reason', 'session-lost')
    })

    it('speaks of another cluster before all else', () => {
      const error = new FsidMismatchError('one', 'other')
      const found = findings({ status: { name: 'b', state: 'electing' } })
      expect(explain([silentIn('MONMAP'), { addr: A, error }, refused], { findings: found })).to.deep.equal({
        reason: 'wrong-fsid',
        hint: `${A}: ${error.message}`
      })
    })
  })
})
