import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createTestCluster } from '@cephwire/test-monitor'
import { runProgram } from '@cephwire/testing/examples'
import { expect } from 'chai'
import type { TestCluster } from '@cephwire/test-monitor'

/**
 * A program that connects, runs one command, and prints the structs (named by their first two fields) and single fields
 * that buffer-layout has handled.
 */
const program = `
import { createRequire } from 'node:module'

const require = createRequire(process.cwd() + '/')
const isParserLoaded = () => Object.keys(require.cache).some(path => path.includes('binary-parser'))
const { Structure, UInt } = require('buffer-layout')
const { prototype } = Structure
const calls = new Set()
const fields = new Set()
for (const method of ['decode', 'encode']) {
  const original = prototype[method]
  prototype[method] = function (...args) {
    calls.add([method, this.fields[0].property, this.fields[1].property].join(' '))
    return original.apply(this, args)
  }
  const ofField = UInt.prototype[method]
  UInt.prototype[method] = function (...args) {
    fields.add(method + ' ' + this.property)
    return ofField.apply(this, args)
  }
}

const { connect } = await import('@cephwire/mon-client')
const mon = await connect()
const whileConnecting = [...calls]
fields.clear()
await mon.command({ prefix: 'fsid' })
const forCommand = [...fields]
await mon.close()

const parserLoadedByClient = isParserLoaded()
await import('@cephwire/messenger/recorded')
console.log(JSON.stringify({ whileConnecting, forCommand, parserLoadedByClient, parserLoadedByRecorded: isParserLoaded() }))
`

const bothWays = (...structs: readonly string[]): string[] =>
  structs.flatMap(name => [`decode ${name}`, `encode ${name}`])

const BANNER = ['prefix length', 'supported required']
const MESSAGE_HEADER = ['type', 'priority', 'version', 'compatVersion']

describe('The codec libraries in a process with a default connection', () => {
  let cluster: TestCluster | undefined
  let directory: string
  let seen: Readonly<Record<string, unknown>>

  before(async () => {
    directory = mkdtempSync(join(tmpdir(), 'cephwire-libraries-'))
    cluster = await createTestCluster()
    const env = { CEPH_CONF: await cluster.writeConf(directory) }
    const { code, stdout, stderr } = await runProgram(program, { env }).ended
    expect(code, stderr).to.equal(0)
    seen = JSON.parse(stdout) as typeof seen
  })

  after(async () => {
    await cluster?.destroy()
    rmSync(directory, { recursive: true, force: true })
  })

  it('the messenger banner is decoded and encoded with the buffer-layout package', () => {
    expect(seen['whileConnecting']).to.have.members(bothWays(...BANNER))
  })

  it('the message header of a command is decoded and encoded with the buffer-layout package', () => {
    expect(seen['forCommand']).to.have.members(bothWays(...MESSAGE_HEADER))
  })

  it('the binary-parser package is not loaded until the decoder for recorded sessions is imported', () => {
    expect(seen).to.include({ parserLoadedByClient: false, parserLoadedByRecorded: true })
  })
})
