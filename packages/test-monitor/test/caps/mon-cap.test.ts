import { MonCap } from '@cephwire/test-monitor'
import { parseAuthEntity } from '@cephwire/auth'
import { ownTime } from '@cephwire/testing/time'
import { expect } from 'chai'
import type { CapRequest } from '@cephwire/test-monitor'

const isAllowed = (cap: string, service: string, perm: string, more: Partial<CapRequest> = {}): boolean =>
  new MonCap(cap).isCapable({ entity: parseAuthEntity('client.x'), service, perm, ...more })

describe('MonCap', () => {
  it('a blanket grant such as "allow rwx" covers every service except the config-key store', () => {
    expect(isAllowed('allow r', 'osd', 'r')).to.equal(true)
    expect(isAllowed('allow r', 'osd', 'rw')).to.equal(false)
    expect(isAllowed('allow rwx', 'auth', 'rwx')).to.equal(true)
    expect(isAllowed('allow rwx', 'config-key', 'r')).to.equal(false)
    expect(isAllowed('allow *', 'config-key', 'rw')).to.equal(true)
    expect(isAllowed('allow all', 'config-key', 'rw')).to.equal(true)
  })

  it('the permissions of several grants in a mon cap are combined', () => {
    expect(isAllowed('allow r, allow service osd w', 'osd', 'rw')).to.equal(true)
    expect(isAllowed('allow r; allow service=osd w', 'mon', 'rw')).to.equal(false)
  })

  it('an "allow command" grant matches only if its argument constraints hold', () => {
    const cap = 'allow command "osd blocklist" with blocklistop=add addr regex "^[^/]+/[0-9]+$"'
    const args = (op: string, addr: string): Partial<CapRequest> => ({
      command: 'osd blocklist',
      args: new Map([
        ['blocklistop', op],
        ['addr', addr]
      ])
    })
    expect(isAllowed(cap, 'osd', 'rw', args('add', '10.0.0.1:0/5'))).to.equal(true)
    expect(isAllowed(cap, 'osd', 'rw', args('add', '10.0.0.1'))).to.equal(false)
    expect(isAllowed(cap, 'osd', 'rw', args('rm', '10.0.0.1:0/5'))).to.equal(false)
    expect(isAllowed(cap, 'osd', 'rw', { ...args('add', '10.0.0.1:0/5'), command: 'osd dump' })).to.equal(false)
    expect(isAllowed('allow command fsid', 'mon', 'r', { command: 'fsid' })).to.equal(true)
    const prefix = 'allow command "config-key get" with key prefix app/'
    const key = (key: string): Partial<CapRequest> => ({ command: 'config-key get', args: new Map([['key', key]]) })
    expect(isAllowed(prefix, 'config-key', 'r', key('app/x'))).to.equal(true)
    expect(isAllowed(prefix, 'config-key', 'r', key('other'))).to.equal(false)
    expect(isAllowed(prefix, 'config-key', 'r', { command: 'config-key get' })).to.equal(false)
  })

  it('mon cap profiles expand to their predefined grants', () => {
    expect(isAllowed('profile rbd', 'osd', 'r')).to.equal(true)
    expect(isAllowed('allow profile rbd', 'osd', 'rw')).to.equal(false)
    expect(isAllowed('profile read-only', 'mon', 'r')).to.equal(true)
    expect(isAllowed('profile role-definer', 'auth', 'rwx')).to.equal(true)
    expect(isAllowed('profile mgr', 'config-key', 'rw')).to.equal(true)
    expect(isAllowed('profile nonsense', 'mon', 'r')).to.equal(false)
    expect(isAllowed('profile constructor', 'mon', 'r')).to.equal(false)
    const own = { command: 'config-key set', entity: parseAuthEntity('osd.1') }
    const key = (key: string): Partial<CapRequest> => ({ ...own, args: new Map([['key', key]]) })
    expect(isAllowed('profile osd', 'config-key', 'rw', key('daemon-private/osd.1/x'))).to.equal(true)
    expect(isAllowed('profile osd', 'config-key', 'rw', key('daemon-private/osd.2/x'))).to.equal(false)
  })

  it('a grant with a network restriction applies only to peers in that network', () => {
    const cap = 'allow r network 10.0.0.0/8'
    expect(isAllowed(cap, 'mon', 'r', { host: '10.1.2.3' })).to.equal(true)
    expect(isAllowed(cap, 'mon', 'r', { host: '192.168.1.1' })).to.equal(false)
    expect(isAllowed(cap, 'mon', 'r')).to.equal(false)
    expect(isAllowed('allow r network fd00::/8', 'mon', 'r', { host: 'fd00::1' })).to.equal(true)
    expect(isAllowed('allow r network nonsense', 'mon', 'r', { host: '10.1.2.3' })).to.equal(false)
  })

  it('an invalid capability string grants nothing', () => {
    const none = ['', 'allow', 'deny r', 'allow rwq', 'allow r extra', 'r', 'allow service osd', '"', 'allow r,,', '\0']
    for (const cap of none) {
      expect(isAllowed(cap, 'mon', 'r'), cap).to.equal(false)
      if (cap !== '') expect(new MonCap(cap).valid, cap).to.equal(false)
    }
  })

  it('pathological capability strings are parsed in under 500 ms', () => {
    const taken = ownTime()
    for (const text of ['allow '.repeat(10_000), '"'.repeat(60_000), ' '.repeat(60_000), 'allow r,'.repeat(8000)]) {
      expect(isAllowed(text, 'osd', 'w')).to.equal(false)
    }
    expect(taken()).to.be.below(500)
  })
})
