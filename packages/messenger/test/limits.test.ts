import { readFileSync } from 'node:fs'
import { expect } from 'chai'
import { defaultMessengerLimits } from '@cephwire/messenger'
import { resolveLimits } from '../src/limits.js'
import type { MessengerLimits } from '@cephwire/messenger'

const documented = readFileSync(new URL('../../../docs/limits.md', import.meta.url), 'utf8')
const reference = readFileSync(new URL('../REFERENCE.md', import.meta.url), 'utf8')

describe('defaultMessengerLimits', () => {
  for (const [name, value] of Object.entries(defaultMessengerLimits)) {
    it(`docs/limits.md documents ${name} with its default`, () => {
      const row = documented.split('\n').find(line => line.includes(`\`MessengerLimits.${name}\``))
      expect(row, name).to.not.equal(undefined)
      expect(row!.replaceAll(' ', '')).to.include(`|${value}`)
    })

    it(`REFERENCE.md documents the limit ${name}`, () => {
      expect(reference).to.include(`\`${name}\``)
    })
  }

  it('resolveLimits() keeps the default for an undefined override', () => {
    const given = { maxDataBytes: undefined, maxAuthRounds: 2 } as unknown as Partial<MessengerLimits>
    expect(resolveLimits(given)).to.deep.equal({ ...defaultMessengerLimits, maxAuthRounds: 2 })
  })

  it('defaultMessengerLimits is frozen', () => {
    expect(Object.isFrozen(defaultMessengerLimits)).to.equal(true)
  })
})
