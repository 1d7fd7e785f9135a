import { encodeMessage, MConfig, MMonCommand, MMonGetOSDMap, MOSDMap } from '@cephwire/messages'
import { expect } from 'chai'
import { ack, FakeClient } from '../support/fake-client.js'
import { FSID } from '../support/monmaps.js'
import type { OutgoingMessage } from '@cephwire/messenger'

const PROOF = encodeMessage(MOSDMap, {
  fsid: FSID,
  maps: new Map(),
  incrementalMaps: new Map(),
  clusterOsdmapTrimLowerBound: 1,
  newestMap: 1
})
const modeOf = (mode?: string): OutgoingMessage =>
  encodeMessage(MConfig, { config: new Map(mode === undefined ? [] : [['ms_client_mode', mode]]) })

describe('The proof of a quorum', () => {
  let fake: FakeClient

  beforeEach(async () => {
    fake = await FakeClient.open({ config: { no_config_file: 'true' } })
    await fake.receive(modeOf('secure'))
  })
  afterEach(() => fake.client.destroy())

  const answer = (status: string): OutgoingMessage => ack(fake.sent(MMonCommand.type).at(-1)!.tid, status)

  it('on a first session, health takes one request and no proof', async () => {
    const health = fake.client.command('health')
    await fake.receive(answer('current'))
    expect((await health).status).to.equal('current')
    expect(fake.sent(MMonGetOSDMap.type)).to.deep.equal([])
  })

  it('after a failover, health is sent without waiting for the proof, and once if the proof comes first', async () => {
    const health = fake.client.command('health')
    await fake.lose()
    await fake.receive(PROOF, answer('current'))
    expect((await health).status).to.equal('current')
    expect(fake.sent(MMonCommand.type)).to.have.lengthOf(1)
  })

  it('a reply to health that comes before the proof is discarded, and the command is sent again after the proof', async () => {
    await fake.lose()
    const health = fake.client.command('health')
    await fake.receive(answer('old'))
    expect(fake.sent(MMonCommand.type)).to.have.lengthOf(1)
    await fake.receive(PROOF)
    await fake.receive(answer('current'))
    expect((await health).status).to.equal('current')
  })

  it('the old configuration of a monitor outside the quorum is never applied', async () => {
    await fake.lose()
    await fake.receive(modeOf())
    expect(fake.client.config.clientMsMode).to.equal('secure')
    await fake.lose()
    await fake.receive(PROOF)
    expect(fake.client.config.clientMsMode).to.equal('secure')
  })

  it('when a monitor joins the quorum, the last configuration that it has sent is applied', async () => {
    await fake.lose()
    await fake.receive(modeOf(), modeOf('crc'), PROOF)
    expect(fake.client.config.clientMsMode).to.equal('crc')
  })
})
