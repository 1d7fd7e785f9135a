/*
  The type tests of the packages, under the compilers that users have besides TypeScript 7. `npm run typecheck` runs this
  file after TypeScript 7 has checked the same tests, and has written the declarations that they import here.
*/
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect } from 'chai'
import { typeErrors, typescripts } from '../release/rehearsal/types.js'
import { root, workspacePackages } from '@cephwire/build/workspace.mjs'

describe('the type tests of the packages', function () {
  this.slow(30_000)
  let folder = ''
  let config = ''

  before(() => {
    const files = workspacePackages()
      .map(({ directory }) => join(root, directory, 'test/types.check.ts'))
      .filter(file => existsSync(file))
    const compilerOptions = {
      target: 'es2022',
      lib: ['es2022'],
      module: 'nodenext',
      strict: true,
      exactOptionalPropertyTypes: true,
      noEmit: true,
      skipLibCheck: true,
      types: ['node'],
      typeRoots: [join(root, 'node_modules/@types')]
    }
    folder = mkdtempSync(join(tmpdir(), 'cephwire-compilers-'))
    config = join(folder, 'tsconfig.json')
    writeFileSync(config, JSON.stringify({ compilerOptions, files }))
  })
  after(() => rmSync(folder, { recursive: true, force: true }))

  for (const [release, typescript] of typescripts) {
    it(`every types.check.ts compiles with TypeScript ${release}`, async () => {
      expect(await typeErrors(typescript, config)).to.deep.equal([])
    })
  }
})
