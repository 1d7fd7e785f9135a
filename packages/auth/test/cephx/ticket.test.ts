import { expect } from 'chai'
import { CryptoKey, CryptoKeyType, ServiceId, Ticket, TicketStore } from '@cephwire/auth'
import { mutable } from '@cephwire/auth/internal'

const HOUR = 3_600_000
const sessionKey = CryptoKey.generate(CryptoKeyType.Aes)

function ticket(service: ServiceId, seconds = 3600, now = 0): Ticket {
  return new Ticket({
    service,
    sessionKey,
    blob: { secretId: 1n, blob: Uint8Array.of(1) },
    validity: { sec: seconds, nsec: 0 },
    now
  })
}

describe('Ticket', () => {
  it('a ticket is due for renewal after three quarters of its validity', () => {
    const { renewAfter, expires } = ticket(ServiceId.Osd, 3600, 500)
    expect({ renewAfter, expires }).to.deep.equal({ renewAfter: 2_700_500, expires: 3_600_500 })
  })

  it('the Ticket constructor copies the ticket blob', () => {
    const blob = Uint8Array.of(1, 2, 3)
    const kept = new Ticket({
      service: ServiceId.Osd,
      sessionKey,
      blob: { secretId: 1n, blob },
      validity: { sec: 1, nsec: 0 },
      now: 0
    })
    blob.fill(0)
    expect([...kept.blob.blob]).to.deep.equal([1, 2, 3])
  })
})

describe('TicketStore', () => {
  it('a new TicketStore has global_id 0 and nothing to reclaim or renew', () => {
    const store = new TicketStore()
    expect(store.globalId).to.equal(0n)
    expect(mutable(store).reclaim()).to.equal(undefined)
    expect(store.nextRenewal(0)).to.equal(undefined)
    expect(store.needsRenewal(0)).to.deep.equal([])
    expect(store.needsRenewal(0, [ServiceId.Auth])).to.deep.equal([ServiceId.Auth])
  })

  it('needsRenewal() lists the due tickets and nextRenewal() returns the clamped delay', () => {
    const store = new TicketStore()
    mutable(store).authenticated(5n, [ticket(ServiceId.Auth, 72 * 3600), ticket(ServiceId.Osd)])
    expect(store.needsRenewal(0)).to.deep.equal([])
    expect(store.nextRenewal(0)).to.equal(0.75 * HOUR)
    expect(store.needsRenewal(0.75 * HOUR)).to.deep.equal([ServiceId.Osd])
    expect(store.nextRenewal(HOUR)).to.equal(1000)
    mutable(store).add([ticket(ServiceId.Osd, 400 * 3600, HOUR)])
    expect(store.nextRenewal(HOUR)).to.equal(24 * HOUR)
    expect(store.needsRenewal(54 * HOUR)).to.deep.equal([ServiceId.Auth])
  })

  it('valid() returns undefined for an expired ticket, which reclaim() still offers', () => {
    const store = new TicketStore()
    mutable(store).authenticated(5n, [ticket(ServiceId.Auth)])
    expect(store.valid(ServiceId.Auth, HOUR - 1)).to.equal(store.get(ServiceId.Auth))
    expect(store.valid(ServiceId.Auth, HOUR)).to.equal(undefined)
    expect(mutable(store).reclaim()).to.include({ globalId: 5n, ticket: store.get(ServiceId.Auth) })
  })

  it('forgetServices() keeps only the AUTH ticket and the global_id', () => {
    const store = new TicketStore()
    mutable(store).authenticated(5n, [ticket(ServiceId.Auth), ticket(ServiceId.Osd), ticket(ServiceId.Mgr)])
    mutable(store).forgetServices()
    expect(store.services()).to.deep.equal([ServiceId.Auth])
    expect(store.globalId).to.equal(5n)
  })

  it('TicketStore.clone() returns an independent copy', () => {
    const store = new TicketStore()
    mutable(store).authenticated(5n, [ticket(ServiceId.Auth)])
    const copy = store.clone()
    store.clear()
    expect(copy.globalId).to.equal(5n)
    expect(copy.services()).to.deep.equal([ServiceId.Auth])
    expect(store.services()).to.deep.equal([])
  })
})
