import { expect } from 'chai'
import { bundled } from './support/bundled.js'
import type { Program } from '@cephwire/build/bundle'

const src = 'packages/cli/src'

/** Modules that `cephwire fsid` imports dynamically. */
const fsid = [`${src}/client.ts`, `${src}/commands/mon-command.ts`]

/** Patterns of the modules that must not be loaded for a simple monitor command. */
const lazy = [
  /\/proxy\.ts$|^node_modules\/socks\//,
  /^packages\/test-monitor\//,
  /^packages\/maps\/src\/(crush|feature-map|fsmap|health|mgrmap|osdmap|servicemap)(\/|\.ts$)/,
  /^packages\/mon-client\/src\/(daemons\/(?!target)|watch\/decoded-maps|config\/(generated\/|option-table))/,
  /^packages\/commands\/src\/(described|line|words\/)/,
  /^packages\/cli\/src\/(argparse\/(?!flags)|terminal\/(?!escape|progress)|(completion|daemonperf|decode|doctor|mcp|pcap|top|watch)\/)/,
  /^packages\/cli\/src\/(command-table|help\/(?!typos))/,
  /^node_modules\/(?!buffer-layout\/)/
]

describe('the start-up of cephwire', () => {
  let program: Program

  before(async () => {
    program = await bundled()
  })

  const weight = (modules: ReadonlyMap<string, number>): number => [...modules.values()].reduce((sum, n) => sum + n, 0)

  it('"cephwire fsid" loads only the modules it needs: the monitor client, the messenger and the monmap decoder', () => {
    const modules = program.modulesOf(fsid)
    expect([...modules.keys()]).to.include.members([
      `${src}/main.ts`,
      ...fsid,
      'packages/mon-client/src/client.ts',
      'packages/messenger/src/connect.ts',
      'packages/maps/src/monmap.ts'
    ])
    expect([...modules.keys()].filter(path => lazy.some(pattern => pattern.test(path)))).to.deep.equal([])
    // Size budget: start-up time grows with the amount of code that is loaded.
    expect(modules.size).to.be.lessThan(300)
    expect(weight(modules)).to.be.lessThan(550_000)
  })

  it('"cephwire --version" loads no client code', () => {
    const modules = program.modulesOf([])
    expect([...modules.keys()].filter(path => /^packages\/(?!cli\/|codec\/)/.test(path))).to.deep.equal([])
    expect(weight(modules)).to.be.lessThan(150_000)
  })

  it('the bundle keeps the entry point in main.cjs and the modules that "cephwire fsid" imports in session.cjs', () => {
    const version = program.files.get('version')!
    const files = [...program.files].filter(([, text]) => fsid.some(path => text.includes(`//! ${path}\n`)))
    expect(files.map(([name]) => name)).to.deep.equal([`${version}/session.cjs`])
    expect(program.files.get(`${version}/main.cjs`)).to.include(`//! ${src}/main.ts\n`)
  })

  it('the bundle includes the licence of every third-party package in it', () => {
    const licenses = program.files.get('LICENSES.txt')!
    const titles = licenses.split('\n').filter(line => /^\S+ \d+\.\d+\.\d+ \(.+\)$/.test(line))
    const names = titles.map(title => title.split(' ')[0])
    expect(names).to.deep.equal([
      '@modelcontextprotocol/core',
      '@modelcontextprotocol/server',
      '@opentelemetry/api',
      'binary-parser',
      'buffer-layout',
      'content-type',
      'fast-string-truncated-width',
      'ip-address',
      'smart-buffer',
      'socks',
      'zod'
    ])
    expect(licenses.match(/Copyright/g)).to.have.lengthOf.at.least(titles.length)
  })
})
