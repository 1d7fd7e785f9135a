import { rejection } from '@cephwire/testing/async'
import { expect } from 'chai'
import { useFixture } from './support/fixture.js'

describe('Pool#rollback() to a pool snapshot', () => {
  const { open, stored } = useFixture()

  it('restores an object, or removes one that is newer, before a later write to it', async () => {
    const { pool } = await open()
    await pool.writeFull('old', 'monday')
    await pool.createSnapshot('monday')
    for (const oid of ['old', 'new', 'gone']) await pool.writeFull(oid, 'tuesday')
    await Promise.all(['old', 'new'].flatMap(oid => [pool.rollback(oid, 'monday'), pool.append(oid, '!')]))
    await pool.rollback('gone', 'monday')
    expect([await stored('old'), await stored('new')]).to.deep.equal(['monday!', '!'])
    expect(await rejection(pool.stat('gone'))).to.include({ code: 'ENOENT' })
  })
})
