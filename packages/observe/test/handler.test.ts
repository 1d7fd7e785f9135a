import { on, once } from 'node:events'
import { createServer, request } from 'node:http'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { expect } from 'chai'
import { createHandler } from '@cephwire/observe'
import { model } from './support/models.js'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { ClusterModel, HandlerOptions, Observation, OsdTree } from '@cephwire/observe'

/** An observation whose model a test sets. */
class Played implements Observation {
  model: ClusterModel = model
  tree: OsdTree | undefined
  readonly ended = Promise.resolve()
  readonly listeners = new Set<() => void>()
  onChange(listener: () => void): () => void {
    this.listeners.add(listener)
    return () => void this.listeners.delete(listener)
  }
  close(): Promise<void> {
    return Promise.resolve(this.listeners.clear())
  }
  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }
}

describe('createHandler()', () => {
  let played: Played
  let server: Server

  async function serve(options?: HandlerOptions): Promise<void> {
    played = new Played()
    server = createServer(createHandler(played, options)).listen(0, '127.0.0.1')
    await once(server, 'listening')
  }
  afterEach(async () => {
    server.closeAllConnections()
    server.close()
    await once(server, 'close')
  })

  async function open(path: string, host?: string, method = 'GET'): Promise<IncomingMessage> {
    const { port } = server.address() as AddressInfo
    const headers = { host: host ?? `127.0.0.1:${port}` }
    const asked = request({ host: '127.0.0.1', port, path, method, headers, agent: false }).end()
    const [response] = (await once(asked, 'response')) as [IncomingMessage]
    return response
  }
  async function get(path: string, host?: string, method?: string): Promise<{ status: number; body: string }> {
    const response = await open(path, host, method)
    let body = ''
    for await (const chunk of response.setEncoding('utf8')) body += String(chunk)
    return { status: response.statusCode!, body }
  }

  it('serves the page, which may run nothing but its own script', async () => {
    await serve()
    const response = await open('/')
    expect(response.headers['content-type']).to.equal('text/html; charset=utf-8')
    expect(response.headers['content-security-policy'])
      .to.match(/default-src 'none'; script-src 'sha256-[^ ]+'; style-src 'sha256-[^ ]+'; connect-src 'self'/)
      .and.not.include('unsafe')
    const { body } = await get('/')
    expect(body).to.include('new EventSource(').and.include('prefers-color-scheme')
  })

  it('serves the state as metrics and as JSON', async () => {
    await serve()
    expect((await get('/metrics')).body).to.include('\nceph_health_status 1\n')
    expect(JSON.parse((await get('/state')).body)).to.deep.include({ fsid: model.fsid })
  })

  it('is ready while the monitors report, and healthy in any case', async () => {
    await serve()
    expect(await get('/readyz')).to.deep.equal({ status: 200, body: 'ok\n' })
    played.model = { ...model, now: model.now + 20_000 }
    expect(await get('/readyz')).to.deep.equal({
      status: 503,
      body: 'mon.a has sent no health report for 12 s or more\n'
    })
    played.model = { ...model, now: model.now - 86_400_000 }
    expect(await get('/readyz')).to.include({ status: 503 })
    played.model = { ...model, session: { state: 'hunting', since: 0, cause: undefined, previousMonitor: undefined } }
    expect(await get('/readyz')).to.deep.equal({ status: 503, body: 'no monitor answers\n' })
    expect(await get('/healthz')).to.deep.equal({ status: 200, body: 'ok\n' })
  })

  it('marks the metrics and the JSON as stale 12 s after the last health report, despite a session', async () => {
    await serve()
    played.model = { ...model, now: model.health!.at + 11_999 }
    expect((await get('/metrics')).body).to.include('\ncephwire_up 1\n')
    expect(JSON.parse((await get('/state')).body)).to.include({ stale: null })
    played.model = { ...model, now: model.health!.at + 12_000 }
    expect((await get('/metrics')).body).to.match(/\ncephwire_up 0\n$/)
    expect(JSON.parse((await get('/state')).body)).to.include({
      stale: 'mon.a has sent no health report for 12 s or more'
    })
  })

  it('omits usage from the metrics when it is stale and the health is not', async () => {
    await serve()
    played.model = { ...model, usage: { ...model.usage!, at: model.now - 12_000 } }
    expect((await get('/metrics')).body)
      .to.include('ceph_health_status')
      .and.not.include('ceph_pool_')
    expect(JSON.parse((await get('/state')).body)).to.include({ isUsageCurrent: false })
  })

  it('closes a connection that pipelines requests for events, and frees its slot', async () => {
    await serve()
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    socket.write('GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n'.repeat(50))
    await once(socket.resume(), 'close')
    const other = await open('/events')
    expect(other.statusCode).to.equal(200)
    other.destroy()
    while (played.listeners.size > 0) await new Promise(resolve => setImmediate(resolve))
  })

  it('gives no slot to a client that left during an async middleware', async () => {
    await serve()
    server.removeAllListeners('request')
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
    socket.write('GET /events HTTP/1.1\r\nHost: localhost\r\n\r\n')
    const [incoming, response] = (await once(server, 'request')) as [IncomingMessage, ServerResponse]
    socket.destroy()
    await once(response, 'close')
    createHandler(played)(incoming, response)
    expect(played.listeners.size).to.equal(0)
  })

  it('reports an exception to onError, and answers 500 or closes the event stream', async () => {
    const errors: unknown[] = []
    await serve({ onError: error => errors.push(error) })
    const events = (await open('/events')).resume()
    const bug = new Error('bug')
    Object.defineProperty(played, 'model', {
      get() {
        throw bug
      }
    })
    expect(await get('/metrics')).to.include({ status: 500 })
    for (const listener of played.listeners) listener()
    await once(events, 'error')
    expect(errors).to.deep.equal([bug, bug])
  })

  it('answers to addresses, localhost and the names that it was given, and to no other name', async () => {
    await serve({ hosts: ['Ceph.example.com'] })
    const statuses = [
      '10.1.2.3',
      '[::1]:80',
      'localhost:9284',
      'ceph.example.com',
      'evil.example',
      'localhost.evil.example'
    ]
    const answers = await Promise.all(statuses.map(async host => (await get('/healthz', host)).status))
    expect(answers).to.deep.equal([200, 200, 200, 200, 421, 421])
  })

  it('answers load balancers that say no name, and knows a name that was given with a port', async () => {
    await serve({ hosts: ['ceph.example.com:9398'] })
    expect((await get('/healthz', 'ceph.example.com:9398')).status).to.equal(200)
    const { port } = server.address() as AddressInfo
    const socket = connect(port, '127.0.0.1').end('GET /readyz HTTP/1.0\r\n\r\n')
    expect(await text(socket)).to.match(/^HTTP\/1.1 200 OK\r\n/)
  })

  it('sends nothing twice to a page that reads slowly, and what is new once it reads', async () => {
    await serve()
    // More than the buffers of a connection hold.
    played.model = { ...model, release: 'x'.repeat(16_000_000) }
    const response = (await open('/events')).setEncoding('utf8')
    for (let i = 0; i < 20; i++) for (const changed of played.listeners) changed()
    await new Promise(resolve => setTimeout(resolve, 1100))
    played.model = { ...model, release: 'new' }
    let states = 0
    response.on('data', (text: string) => (states += text.split('event: state').length - 1))
    for await (const [text] of on(response, 'data')) if (String(text).includes('"release":"new"')) break
    await new Promise(resolve => setTimeout(resolve, 1100))
    expect(states).to.equal(2)
  })

  it('answers at once when only the headers of the updates are asked for', async () => {
    await serve()
    expect(await get('/events', undefined, 'HEAD')).to.deep.equal({ status: 200, body: '' })
    expect(played.listeners.size).to.equal(0)
  })

  it('only reads, and knows only its own paths', async () => {
    await serve({ base: '/ceph' })
    expect((await get('/ceph/metrics', undefined, 'POST')).status).to.equal(405)
    expect((await get('/ceph/metrics?x=1')).status).to.equal(200)
    expect((await get('/ceph')).status).to.equal(200)
    for (const path of ['/', '/metrics', '/ceph/../metrics', '/ceph/toString', '/cephmetrics']) {
      expect((await get(path)).status).to.equal(404)
    }
  })

  it('sends the hierarchy when it has changed, and the state after each change', async () => {
    await serve()
    played.tree = { epoch: 1, roots: [] }
    const response = (await open('/events')).setEncoding('utf8')
    const events: string[] = []
    const names = async (count: number): Promise<string[]> => {
      for await (const chunk of response.iterator({ destroyOnReturn: false })) {
        events.push(...[...String(chunk).matchAll(/^event: (\w+)$/gm)].map(([, name]) => name!))
        if (events.length >= count) break
      }
      return events
    }
    expect(await names(2)).to.deep.equal(['tree', 'state'])
    expect(played.listeners.size).to.equal(1)
    for (const listener of played.listeners) listener()
    for (const listener of played.listeners) listener()
    expect(await names(3)).to.deep.equal(['tree', 'state', 'state'])
    response.destroy()
    while (played.listeners.size > 0) await new Promise(resolve => setImmediate(resolve))
  })
})
