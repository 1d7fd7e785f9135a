import { expect } from 'chai'
import { problemsOf } from '../api-docs/public-signatures.mjs'

describe('the check of public signatures', () => {
  it('a forgotten type is reported, unless another public entry point exports it', () => {
    const report = 'interface Options {\n}\nconst table: {};\nexport function f(options: Options): typeof table;'
    expect(problemsOf(report, ['Options', 'table'], [])).to.deep.equal(['the type Options is not exported'])
    expect(problemsOf(report, ['Options', 'table'], ['export interface Options {\n}'])).to.deep.equal([])
  })

  for (const line of [
    "import { Clock } from '@cephwire/internal';",
    "import type { Wire } from '@cephwire/messenger/internal';",
    'export type Fields = Record<string, any>;'
  ]) {
    it(`the line "${line}" is reported`, () => {
      expect(problemsOf(`${line}\nexport type Kind = 'any';`, [], [])).to.have.lengthOf(1)
    })
  }
})
