import { connect } from '@cephwire/mon-client'

const mon = await connect()
const gateway = await mon.registerService({
  service: 'my-gateway',
  daemon: 'a',
  metadata: { url: 'http://10.0.0.7:8080' },
  status: { sessions: '0' }
})
gateway.setStatus({ sessions: '12' })
await gateway.close()
await mon.close()
