import { expect } from 'chai'
import { named } from '@cephwire/build/bundle/bundle-library'

describe('bundles of packages', () => {
  it('the bundler restores the name of a class that esbuild renamed', async () => {
    const code = [
      'var FaultError = class _FaultError extends Error {',
      '  static of() { return new _FaultError() }',
      '};',
      'export { FaultError }'
    ].join('\n')
    const nameIn = async (code: string): Promise<string> => {
      const module = (await import(`data:text/javascript,${encodeURIComponent(code)}`)) as Record<string, () => void>
      return module['FaultError']!.name
    }
    expect(await nameIn(code)).to.equal('_FaultError')
    expect(await nameIn(named(code))).to.equal('FaultError')
  })

  it('the bundler restores the name of an exported function', async () => {
    const code = 'function connect2() {}\nconst limit2 = 5\nexport { connect2 as connect, limit2 as limit }'
    const module = (await import(`data:text/javascript,${encodeURIComponent(named(code))}`)) as { connect: () => void }
    expect(module.connect.name).to.equal('connect')
  })
})
