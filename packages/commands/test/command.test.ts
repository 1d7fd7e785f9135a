import { expect } from 'chai'
import * as commands from '../src/command.js'
import * as floats from '../src/ceph-float.js'

/** Loads a module once more, as a second bundle does. */
const secondCopy = <T>(name: string): Promise<T> =>
  import(new URL(`../src/${name}.ts?copy`, import.meta.url).href) as Promise<T>

describe('a second copy of the package', () => {
  it('the result of custom() of another copy keeps its fields', async () => {
    const other = await secondCopy<typeof commands>('command')
    expect(other.CustomCommand).not.to.equal(commands.CustomCommand)
    expect(commands.CustomCommand.fieldsOf(other.custom({ prefix: 'x' }))).to.deep.equal({ prefix: 'x' })
  })

  it('a CephFloat of another copy is a CephFloat', async () => {
    const other = await secondCopy<typeof floats>('ceph-float')
    expect(new other.CephFloat(1)).to.be.instanceOf(floats.CephFloat)
  })
})
