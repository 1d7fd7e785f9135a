import { readFileSync } from 'node:fs'
import { createTestMonitor } from '@cephwire/test-monitor'
import { programsOf, runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'

interface Span {
  readonly name: string
  readonly id: string
  readonly parent: string | undefined
  readonly attributes: Readonly<Record<string, unknown>>
}

const [recipe] = programsOf(readFileSync(new URL('../../../docs/tracing.md', import.meta.url), 'utf8'))

/**
 * Source of a program that serves two concurrent HTTP requests using the cluster, and prints the recorded OpenTelemetry
 * spans.
 */
const program = `
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { connect } from '@cephwire/rados'
import { Rbd } from '@cephwire/rbd'
import * as api from '@opentelemetry/api'
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks'
import { HttpInstrumentation } from '@opentelemetry/instrumentation-http'
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace'

const exporter = new InMemorySpanExporter()
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] })
api.trace.setGlobalTracerProvider(provider)
api.context.setGlobalContextManager(new AsyncLocalStorageContextManager())
new HttpInstrumentation()
// The instrumentation hooks require().
const { createServer } = createRequire(process.cwd() + '/')('node:http')

${recipe}

const rados = await connect({ monHost: process.argv[2], key: process.env.KEY })
const pool = await rados.openPool('data')
const image = await new Rbd(rados).open('rbd/debian')
const server = createServer(async (request, response) => {
  await rados.mon.command({ prefix: 'osd pool ls' })
  await pool.read(request.url.slice(1)).catch(() => undefined)
  await image.read({ offset: 0, length: 512 })
  response.end()
}).listen(0, '127.0.0.1')
await once(server, 'listening')
await Promise.all(['greeting', 'missing'].map(path => fetch('http://127.0.0.1:' + server.address().port + '/' + path)))
server.closeAllConnections()
await once(server.close(), 'close')
const stop = new AbortController()
const aborted = pool.read('aborted', { signal: stop.signal }).catch(() => undefined)
stop.abort(null)
await aborted
await rados.close()
await provider.forceFlush()
const plain = span => ({ name: span.name, id: span.spanContext().spanId, parent: span.parentSpanContext?.spanId, attributes: span.attributes })
console.log(JSON.stringify(exporter.getFinishedSpans().map(plain)))
`

describe('the OpenTelemetry recipe of docs/tracing.md', function () {
  this.timeout(120_000)
  let spans: readonly Span[]
  const childrenOf = ({ id }: Span): Span[] => spans.filter(({ parent }) => parent === id)
  const httpSpan = (path: string): Span =>
    spans.find(({ attributes }) => (attributes['url.path'] ?? attributes['http.target']) === path)!

  before(async () => {
    const cluster = await createTestMonitor({ osds: 3, managers: 1, sampleData: true })
    try {
      const env = { KEY: cluster.adminKey }
      const { code, stdout, stderr } = await runProgram(program, { args: [cluster.monHost], env }).ended
      expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' })
      spans = JSON.parse(stdout) as Span[]
    } finally {
      await cluster.close()
    }
  })

  it('OpenTelemetry spans for commands and reads are nested under the span of the HTTP request that caused them', () => {
    for (const oid of ['greeting', 'missing']) {
      const children = childrenOf(httpSpan(`/${oid}`))
      const names = ['ceph:mon:command osd pool ls', 'ceph:rados:op read', 'ceph:rbd:op read']
      expect(children.map(({ name }) => name)).to.deep.equal(names)
      expect(children[0]!.attributes).to.include({ 'ceph.target': 'mon' })
      expect(children[1]!.attributes).to.include({ 'ceph.pool': 'data', 'ceph.oid': oid })
    }
  })

  it('an OpenTelemetry span records the size of a read, or the errno of a failed read', () => {
    expect(childrenOf(httpSpan('/greeting'))[1]!.attributes['ceph.bytesReceived']).to.be.above(0)
    expect(childrenOf(httpSpan('/missing'))[1]!.attributes).to.include({ 'error.type': 'ENOENT' })
  })

  it('an OpenTelemetry span records a request that was aborted with the reason null as failed', () => {
    const span = spans.find(({ attributes }) => attributes['ceph.oid'] === 'aborted')!
    expect(span.attributes).to.include({ 'error.type': '_OTHER' })
  })

  it('OpenTelemetry spans for object ops are nested under the span of the RBD read that issued them', () => {
    const imageRead = childrenOf(httpSpan('/greeting'))[2]!
    expect(imageRead.attributes).to.include({ 'ceph.image': 'rbd/debian', 'ceph.length': 512 })
    expect(childrenOf(imageRead).map(({ attributes }) => attributes['ceph.oid'])).to.satisfy((oids: string[]) =>
      oids.some(oid => oid.startsWith('rbd_data.'))
    )
  })
})
